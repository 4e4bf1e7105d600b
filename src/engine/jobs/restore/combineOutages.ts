import { dirname } from 'node:path';
import { stepsFieldOf } from '../../nextStep';
import type { ReplacedStream, StreamRestoreResult } from '../../results/runResults';
import { joinFirstNames } from '../../util/text/format';
import { toFindings, type Finding } from '../run/assessment';
import { isOutage } from '../server/outages';

/** Maximum number of names in one finding. It covers a whole wave. */
const maxNames = 16;

/**
 * States once what an outage has done to several streams.
 *
 * @returns The findings for groups of streams, and all results without the fields that those findings cover.
 */
export function combineOutages(
  streams: readonly StreamRestoreResult[],
  formatPath: (path: string) => string,
): { findings: Finding[]; others: StreamRestoreResult[] } {
  const interrupted = streams.filter(({ error, actual }) => error && isOutage(error) && actual === undefined);
  const causes = listGroups(interrupted, causeKeyOf);
  const originals = listGroups(interrupted, ({ replaced }) => replaced && stateKeyOf(replaced));
  const withCause = new Set(causes.flat());
  const withOriginal = new Set(originals.flat());
  const others = streams.map((stream) => {
    const rest = { ...stream };
    if (withCause.has(stream)) delete rest.error;
    if (withOriginal.has(stream)) delete rest.replaced;
    // The resolution deals with a leftover.
    if (withOriginal.has(stream) && stream.replaced?.unfinished) rest.leftBehind = 'nothing';
    return rest;
  });
  return {
    findings: [...causes.map(findCause), ...originals.flatMap((group) => findOriginals(group, formatPath))],
    others,
  };
}

/** Returns the groups of several streams with the same key. A stream without a key is in none. */
function listGroups(
  streams: readonly StreamRestoreResult[],
  keyOf: (stream: StreamRestoreResult) => string | undefined,
): StreamRestoreResult[][] {
  return [...Map.groupBy(streams, keyOf)].flatMap(([key, group]) =>
    key !== undefined && group.length > 1 ? [group] : [],
  );
}

/** Unrelated faults end in a timeout, so two of them are the same cause only if their messages differ in nothing but the stream. */
function causeKeyOf({ error, restoredAs }: StreamRestoreResult): string | undefined {
  const isSilence = error?.code === 'timeout' || error?.code === 'stalled';
  return isSilence ? error.message.replaceAll(` ${restoredAs}`, ' ') : error?.code;
}

/** Returns undefined for an original that needs sentences of its own. */
function stateKeyOf({ now, savedIn, unfinished, unverifiedCopy, warnings }: ReplacedStream): string | undefined {
  if (unverifiedCopy !== undefined) return undefined;
  if (now === 'asItWas') return now;
  if (warnings !== undefined) return undefined;
  return now === 'putBack' ? now : unfinished && savedIn && `${now} ${dirname(savedIn)}`;
}

function findCause(group: readonly StreamRestoreResult[]): Finding {
  const text = `An outage interrupted the restores of ${formatNames(group)}. ${group[0]?.error?.message}`;
  return {
    severity: 'error',
    kind: 'failed',
    namesStream: true,
    text,
    ...stepsFieldOf(group.map(({ error }) => error)),
  };
}

function findOriginals(group: readonly StreamRestoreResult[], formatPath: (path: string) => string): Finding[] {
  const names = formatNames(group);
  const { now, savedIn = '' } = group[0]?.replaced ?? {};
  if (now === 'putBack') return toFindings('note', [`Streams ${names} were rolled back to their previous state.`]);
  if (now === 'asItWas') {
    // Before a deletion, the only warning is about a fence that could not be removed.
    const fenced = group.filter(({ replaced }) => replaced?.warnings);
    const warning = `Could not remove the temporary streams that guarded ${formatNames(fenced)}. The next repair removes them.`;
    return [
      ...toFindings('note', [`The existing streams ${names} are unchanged.`]),
      ...toFindings('urgent', fenced.length > 0 ? [warning] : []),
    ];
  }
  const state =
    now === 'onlyInBackup'
      ? `The original streams ${names} were deleted and could not be rolled back.`
      : `The replacements of ${names} did not finish, and the streams may be missing or reject publishers.`;
  const isOneSet = group.every(({ replaced }) => replaced?.savedIn === savedIn);
  const text = `${state} Their backups are in ${formatPath(isOneSet ? savedIn : dirname(savedIn))}`;
  return [{ severity: 'urgent', kind: 'loss', text, ...stepsFieldOf(group) }];
}

function formatNames(group: readonly StreamRestoreResult[]): string {
  return joinFirstNames(
    group.map(({ restoredAs }) => restoredAs),
    maxNames,
  );
}
