import { existsSync, lstatSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  CatalogReader,
  contextFolderName,
  findLatestSet,
  hasSet,
  isSetFolderName,
  type RequiredArchive,
} from '../engine';
import { joinPath } from '../engine/helpers';
import { applyAsOf } from './applyAsOf';
import type { CommandName } from './commandTable';
import { readBackups } from './locations';
import { printLog } from './output';
import type { Invocation } from './readArguments';
import { resolveBackupName } from './resolveConnection';

/** The meaning of the source `latest`: the same as no source, the newest set, or the newest one with the second argument. */
const latestMeanings: Partial<Record<CommandName, 'default' | 'set' | RequiredArchive['kind']>> = {
  restore: 'default',
  verify: 'default',
  drill: 'default',
  copy: 'set',
  messages: 'stream',
  get: 'bucket',
};

/**
 * Resolves a source that is `latest` or a set's name, as `list` prints it, and applies `--as-of`. A file or folder of that name
 * in the working directory takes precedence.
 *
 * @throws BackupError `invalidOption` if neither a context nor `--name` selects the backups; an error of `findLatestSet`
 */
export async function resolveSource(invocation: Invocation, signal: AbortSignal): Promise<Invocation> {
  const [word, name = ''] = invocation.positionals;
  const meaning = latestMeanings[invocation.command];
  // A broken link takes precedence too, because the user means the backup that it led to.
  if (word !== 'latest' || meaning === undefined || lstatSync(word, { throwIfNoEntry: false }) !== undefined)
    return applyAsOf(await resolveSetName(invocation));
  const located = applyAsOf({ ...invocation, source: undefined });
  const named = await locateSet(located, word).catch(() => undefined);
  if (named !== undefined && (await hasSet(named))) return { ...located, source: named };
  if (meaning === 'default') return located;
  const source = await findLatestSet(
    (options) => readBackups(located, { ...options, signal }, new CatalogReader()),
    meaning === 'set' ? undefined : { kind: meaning, name },
  );
  printLog(invocation, 'info', `The latest backup is ${source}`);
  return { ...located, source };
}

async function resolveSetName(invocation: Invocation): Promise<Invocation> {
  const { command, source } = invocation;
  if (command === 'export' || command === 'salvage' || source === undefined || existsSync(source)) return invocation;
  if (dirname(source) !== process.cwd()) return invocation;
  const name = basename(source);
  if (isSetFolderName(name)) return { ...invocation, source: await locateSet(invocation, name) };
  // Any other name is either a renamed set or a mistyped path.
  const renamed = await locateSet(invocation, name).catch(() => undefined);
  return renamed !== undefined && existsSync(renamed) ? { ...invocation, source: renamed } : invocation;
}

async function locateSet(invocation: Invocation, name: string): Promise<string> {
  return joinPath(invocation.directory, contextFolderName(await resolveBackupName(invocation)), name);
}
