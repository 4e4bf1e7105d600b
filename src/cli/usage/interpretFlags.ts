import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { BackupError, parseDuration } from '../../engine';
import { dayMs, formatDuration, parseAddress, parseUserTime, toUtcTime, quoteInSentence } from '../../engine/helpers';
import { addPlanNote, printLog, warnOfResult } from '../output';
import type { Invocation } from '../readArguments';
import { originOf } from '../readVariables';

/** Matches the start of a location of scp or restic, such as `user@host:`, `host:/` or `sftp:`, but not a drive letter. */
export const remotePrefixPattern =
  /^(?:(?:[^/\\:@]+@)?\[[\da-f:]+\]:|[^/\\:@]+@[\w.-]+:|(?:sftp|rclone|rest|b2|gs|azure|swift):|(?!s3:)\w[\w.-]+:(?=[/~]))/i;

/** Matches `name:`, which can be a remote of rclone or part of a local name, but not a time as in `nightly-02:30`. */
const doubtfulPrefixPattern = /^\w[\w.-]+(?!(?<=\d):\d\d):/;

const commandsThatCreateLocations: readonly string[] = ['backup', 'export', 'salvage', 'restore', 'repair', 'apply'];

/**
 * Reports how the tool understands the values that mean something else in other tools. Returns the invocation with its
 * times in UTC, so that a relative time is the same instant in the plan and in suggested commands.
 *
 * @throws BackupError `invalidOption`
 */
export function interpretFlags(invocation: Invocation): Invocation {
  checkLocations(invocation);
  warnOfLists(invocation);
  explainDurations(invocation);
  const flags = { ...invocation.flags };
  for (const flag of ['before', 'until', 'as-of', 'changed-since', 'changed-until'] as const) {
    const text = flags[flag] ?? '';
    const time = parseUserTime(text);
    if (time === undefined) continue;
    flags[flag] = toUtcTime(time);
    if (flags[flag] !== text) addPlanNote(`--${flag} ${quoteInSentence(text) ?? text} is ${flags[flag]}.`);
  }
  return { ...invocation, flags };
}

/** Prevents a local folder that the user believes to be on another machine. */
function checkLocations(invocation: Invocation): void {
  const { command, flags, variables, positionals } = invocation;
  const mayCreate = commandsThatCreateLocations.includes(command);
  const locations = [
    { label: originOf('directory', variables), path: flags.directory ?? variables.directory, mayCreate },
    { label: originOf('safety-directory', variables), path: flags['safety-directory'], mayCreate },
    { label: 'The target', path: command === 'copy' ? positionals.at(-1) : undefined, mayCreate: true },
    { label: 'The folder', path: command === 'export' ? positionals[0] : undefined, mayCreate },
  ];
  for (const location of locations) {
    const { label, path = '' } = location;
    const [prefix] = remotePrefixPattern.exec(path) ?? doubtfulPrefixPattern.exec(path) ?? [];
    if (prefix === undefined || parseAddress(path) !== undefined) continue;
    // The rest of the path is not quoted, because the location of another tool can contain a password.
    const problem = `${label} starts with "${prefix}" like a remote location, but is a local folder in ${resolve()}.`;
    const advice =
      'To keep backups on another machine, use an s3://bucket/prefix address or a mounted file system, or copy a local ' +
      'folder with rsync or rclone. For SFTP, Azure or Google Cloud Storage, see "Other storage services" in the ' +
      'manual. If you mean a local folder, start its path with "./".';
    if (location.mayCreate && remotePrefixPattern.test(path) && !existsSync(path.split(/[/\\]/)[0] ?? ''))
      throw new BackupError('invalidOption', `${problem} It was not created. ${advice}`);
    warnOfResult(invocation, `${problem} ${advice}`);
  }
}

/** A comma is valid in a name, so a list cannot be split. */
function warnOfLists(invocation: Invocation): void {
  for (const flag of ['stream', 'exclude', 'exclude-consumer', 'consumer', 'expect-resets'] as const) {
    for (const value of invocation.flags[flag]?.filter((each) => each.includes(',')) ?? []) {
      const repeated = value
        .split(',')
        .flatMap((name) => (name === '' ? [] : `--${flag} ${quoteInSentence(name) ?? '<NAME>'}`));
      warnOfResult(invocation, `--${flag} ${value} is one name, not a list. For a list, use ${repeated.join(' ')}`);
    }
  }
}

function explainDurations(invocation: Invocation): void {
  const { 'max-age': maxAge = '', 'keep-deleted': keepDeleted = '' } = invocation.flags;
  const age = parseDuration(maxAge);
  if (age) printLog(invocation, 'info', `--max-age ${maxAge} is ${spellDuration(age)}.`);
  const kept = parseDuration(keepDeleted);
  if (!kept) return;
  const meaning = `--keep-deleted ${keepDeleted} is ${spellDuration(kept)}.`;
  // In restic, `6m` is six months, and `1y6m` is a year and a half.
  if (kept >= BigInt(dayMs) * 1_000_000n && !/y ?\d+m\b/i.test(keepDeleted)) return addPlanNote(meaning);
  const risk = 'After that time, the only backup of a deleted stream can be deleted.';
  warnOfResult(invocation, `${meaning} ${risk} The unit m means minutes; six months is 180d.`);
}

const unitNames: Record<string, string> = { d: 'day', h: 'hour', min: 'minute', s: 'second', ms: 'millisecond' };

/** Formats nanoseconds with unabbreviated units: `6 minutes`, `7 days 1 hour`. */
function spellDuration(nanoseconds: bigint): string {
  return formatDuration(nanoseconds).replace(/(\S+) (\S+)/g, (part, count: string, unit: string) =>
    unit in unitNames ? `${count} ${unitNames[unit]}${count === '1' ? '' : 's'}` : part,
  );
}
