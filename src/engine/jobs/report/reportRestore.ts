import { isDamageCode, type PlainError } from '../../errors';
import type { ReplacedStream, RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { countOf } from '../../util/countOf';
import { formatBytes } from '../../util/formatBytes';
import { keepExpiredAdvice } from '../restore/checks/limitRemovals';
import { describeMessageFilter } from '../restore/rewrite/messageFilter';
import type { PlannedStream, RestorePlan } from '../restore/plan/restorePlan';
import { describeLeftBehind } from '../restore/upload/cleanUpFailedRestore';
import { describeKnownServer } from '../run/knownServer';
import type { RunReport, RunStatus } from './report';
import { describePlannedChanges } from './reportConfiguration';

/** Returns the lines of a restore plan: one for each stream, followed by its warnings. */
export function describeRestorePlan({ context, server, streams, caution, configuration }: RestorePlan): string[] {
  const describeStream = (planned: PlannedStream) => {
    const changes = configuration?.items.flatMap(({ change }) => (change.stream === planned.name ? change : []));
    if (planned.action === 'update' && changes !== undefined) return describePlannedChanges(changes);
    const warnings = planned.action === 'skip' || planned.action === 'refused' ? planned.unfinished : planned.warnings;
    const notes = [...(warnings ?? []), ...(planned.skipWarning === undefined ? [] : [planned.skipWarning])];
    return [describePlannedStream(planned), ...notes.map((note) => `    ${note}`)];
  };
  return [
    `Plan for ${context} (${describeKnownServer(server)}):`,
    ...streams.flatMap(describeStream),
    ...(caution === undefined ? [] : [caution]),
  ];
}

function describePlannedStream({
  name,
  renamedFrom,
  action,
  expected,
  filtered,
  upload,
  error,
}: PlannedStream): string {
  const label = renamedFrom === undefined ? name : `${renamedFrom} as ${name}`;
  if (action === 'refused') return `  cannot restore ${label}: ${error?.message ?? ''}`;
  if (action === 'skip' || action === 'update') return `  ${action} ${label}: it already exists`;
  const contents = `${countOf(expected.messages, 'message')}, ${formatBytes(expected.bytes)}, ${countOf(expected.consumers, 'consumer')}, ${countOf(upload?.config.num_replicas || 1, 'replica')}`;
  const filter = upload?.rewritten?.changes.filter;
  const dropped =
    filtered === undefined || filter === undefined
      ? ''
      : `; keeps ${countOf(filtered.kept, 'message')} (${describeMessageFilter(filter)}) and drops ${countOf(filtered.dropped, 'message')}`;
  const takenAt = upload?.source.manifestEntry?.takenAt?.replace(/\.\d+Z$/, 'Z');
  return `  ${action} ${label}: ${contents}${takenAt === undefined ? '' : `, backed up at ${takenAt}`}${dropped}`;
}

/** Returns the status that a restore would have if every planned change succeeded. */
export function statusOfRestorePlan({ streams }: RestorePlan): RunStatus {
  const errors = streams.flatMap(({ action, error }) => (action === 'refused' && error !== undefined ? error : []));
  return statusOfErrors(errors, streams.length > errors.length);
}

function statusOfErrors(errors: readonly PlainError[], hasOtherStreams: boolean): RunStatus {
  if (errors.some(({ code }) => isDamageCode(code))) return 'damaged';
  if (errors.some(({ code }) => code === 'streamNotEmpty')) return 'incomplete';
  return !hasOtherStreams ? 'failed' : errors.length > 0 ? 'incomplete' : 'ok';
}

/**
 * Builds the report for a restore. The status is `ok` only if every restored stream was read back and matches.
 *
 * @param gaps Sentences about requested data that the plan did not include.
 */
export function reportRestore(
  context: string,
  { streams, seconds }: RestoreResult,
  gaps: readonly string[] = [],
): RunReport {
  const details = [...new Set(streams.flatMap(describeStreamResult)), ...gaps];
  const withOutcome = (outcome: StreamRestoreResult['outcome']) => streams.filter((each) => each.outcome === outcome);
  const [restored, failed] = [withOutcome('restored'), withOutcome('failed')];
  const messages = restored.reduce((sum, { actual, expected }) => sum + (actual ?? expected).messages, 0);
  const otherCounts = (['updated', 'skipped', 'failed', 'cancelled'] as const).flatMap((outcome) => {
    const { length } = withOutcome(outcome);
    return length === 0 ? [] : `${length} ${outcome === 'cancelled' ? 'canceled' : outcome}`;
  });
  const restoredText =
    restored.length === 0
      ? `No stream was restored into ${context}`
      : `Restored ${countOf(restored.length, 'stream')} (${countOf(messages, 'message')}) into ${context} in ${seconds.toFixed(1)} s`;
  const totals = `${[restoredText, ...otherCounts].join('; ')}.`;
  if (withOutcome('cancelled').length > 0)
    return { status: 'cancelled', details, summary: `The restore was canceled. ${totals}` };
  // A failed stream that the server accepted has changed the server, so the run has a result.
  const hasResult = failed.length < streams.length || failed.some(({ actual }) => actual !== undefined);
  const status = statusOfErrors(
    failed.flatMap(({ error }) => error ?? []),
    hasResult,
  );
  if (status !== 'ok' || failed.length + gaps.length > 0) {
    return {
      status: status === 'ok' ? 'incomplete' : status,
      details,
      summary: `The restore ${hasResult || status === 'incomplete' ? 'is incomplete' : 'failed'}. ${totals}`,
    };
  }
  if (
    streams.some(({ differences }) => differences.length > 0) ||
    restored.some(({ compared }) => compared !== 'equal')
  ) {
    return { status: 'incomplete', details, summary: `The result was not confirmed to match the backup. ${totals}` };
  }
  const dropped = restored.reduce((sum, { filtered }) => sum + (filtered?.dropped ?? 0), 0);
  const expired = restored.flatMap((stream) => stream.expired ?? []);
  const expiredCount = countOf(
    expired.reduce((sum, each) => sum + each.messages, 0),
    'message',
  );
  const omissions = [
    ...(dropped === 0 ? [] : [`the ${countOf(dropped, 'message')} that the filter dropped`]),
    ...(expired.length === 0
      ? []
      : [`${expired.every(({ exact }) => exact) ? 'the' : 'up to'} ${expiredCount} that had expired`]),
  ];
  const exception = omissions.length === 0 ? '' : `, without ${omissions.join(' and ')}`;
  const summary = restored.length === 0 ? totals : `${totals} The restored state matches the backup${exception}.`;
  return { status, details, summary };
}

function describeStreamResult(stream: StreamRestoreResult): string[] {
  const { restoredAs: name, outcome, error, differences, explained, replaced, leftBehind, actual } = stream;
  const describeDifference = (each: (typeof differences)[number]) =>
    `${name}: ${each.what} is ${each.actual} instead of ${each.expected}`;
  return [
    ...(error === undefined ? [] : [error.message.includes(name) ? error.message : `${name}: ${error.message}`]),
    ...differences.map((each) => `${describeDifference(each)}.`),
    ...explained.map((each) => `${describeDifference(each)}: ${each.because}.`),
    ...describeExpiredMessages(stream),
    ...(outcome === 'skipped' ? (stream.warnings ?? []) : []),
    ...(outcome === 'restored' && stream.compared === 'notCompared'
      ? [`${name} was not compared with its backup. ${stream.notComparedBecause ?? ''}`]
      : []),
    ...(replaced === undefined ? [] : [describeOriginal(name, replaced), ...(replaced.warnings ?? [])]),
    ...(replaced?.unverifiedCopy === undefined
      ? []
      : [`What the server sent of the damaged stream ${name} is kept, unverified, in ${replaced.unverifiedCopy}`]),
    ...(leftBehind !== 'nothing' && actual === undefined ? [describeLeftBehind(name, leftBehind)] : []),
    ...(stream.nextSteps ?? []),
  ];
}

/** Returns the sentences that state how many messages of a restored stream had expired, and how to keep them. */
export function describeExpiredMessages({ restoredAs, expired }: StreamRestoreResult): string[] {
  if (expired === undefined) return [];
  const count = `${expired.exact ? '' : 'up to '}${countOf(expired.messages, 'message')}`;
  return [`${restoredAs}: ${count} had expired. ${keepExpiredAdvice}`];
}

function describeOriginal(name: string, { now, savedIn, wasEmpty }: ReplacedStream): string {
  const backupNote = savedIn === undefined ? 'It has no safety backup.' : `Its safety backup is ${savedIn}`;
  switch (now) {
    case 'asItWas':
      return `The existing stream ${name} is unchanged.`;
    case 'replaced':
    case 'deleted':
      return `The original stream ${name} was deleted. ${wasEmpty ? 'It had never held a message.' : backupNote}`;
    case 'putBack':
      return `Stream ${name} was rolled back to its previous state.`;
    case 'onlyInBackup':
      return `The original stream ${name} was deleted and could not be rolled back. Restore it from ${savedIn ?? 'a backup'}`;
    case 'unknown':
      return `The replacement of ${name} did not finish, and the stream may be missing or reject publishers. ${backupNote}`;
  }
}
