import { textOfWarning } from '../run/planNotes';
import { isDamageCode, type ErrorCode, type PlainError } from '../../errors';
import { collectSteps, createSafetyMergeStep, stepsFieldOf, type NextStep } from '../../nextStep';
import type { ReplacedStream, RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { countOf, formatBytes, groupDigits, joinFirstNames } from '../../util/text/format';
import { describePlannedChanges } from '../configuration/assessConfiguration';
import { createAssessment, toFindings, type Assessment, type Finding } from '../run/assessment';
import type { RunStatus } from '../run/exitCodes';
import { clientRestartReminder, describeClientRestart } from '../server/clientRestart';
import { describeCrashRisk } from '../server/crashProtection';
import { describeKnownServer } from '../server/knownServer';
import { isOutage } from '../server/outages';
import { keepExpiredAdvice } from './checks/limitRemovals';
import { combineOutages } from './combineOutages';
import { describeFewerMessages } from './describeFewerMessages';
import {
  describeMerge,
  describeMergeOmissions,
  describeRenumbering,
  describeRepeatedDeletions,
} from './plan/merge/describeMerge';
import { describeMirrorTail } from './plan/merge/describeMirror';
import { uploadsOf, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { describeReusedSequences } from './rewrite/nextSequence';
import { describeMessageFilter } from './rewrite/parseMessageFilter';
import { listTargetWarnings } from './outlinePlan';
import { combineReplicaRefusals } from './standaloneReplicas';
import { describeLeftBehind } from './upload/attempts/cleanUpFailedRestore';
import { consumerActivity } from './upload/compareConsumers';
import { describeDifference } from './upload/diffValues';

/** Returns the lines of a restore plan: one for each stream, followed by its warnings. */
export function describeRestorePlan(plan: RestorePlan): string[] {
  const { context, server, streams, caution, configuration } = plan;
  const describeStream = (planned: PlannedStream) => {
    const changes = configuration?.items.flatMap(({ change }) => (change.stream === planned.name ? change : []));
    if (planned.action === 'update' && changes !== undefined) return describePlannedChanges(changes);
    const isLeftOut = planned.action === 'refused' || (planned.action === 'skip' && planned.merge === undefined);
    const warnings = isLeftOut ? planned.unfinished : planned.warnings.map(textOfWarning);
    const notes = [...(warnings ?? []), ...(planned.skipWarning === undefined ? [] : [planned.skipWarning])];
    return [describePlannedStream(planned), ...notes.map((note) => `    ${note}`)];
  };
  const { refusal, others } = combineReplicaRefusals(streams);
  return [
    `Plan for ${context} (${describeKnownServer(server)}):`,
    ...listTargetWarnings(plan),
    ...others.flatMap(describeStream),
    ...(refusal ? [`  ${refusal.text}`] : []),
    ...[describeClientRestart(streams.filter((each) => uploadsOf([each]).length > 0)), caution].filter(
      (text) => text !== undefined,
    ),
  ];
}

function describePlannedStream({
  name,
  renamedFrom,
  action,
  expected,
  filtered,
  upload,
  merge,
  seriesReport,
  error,
}: PlannedStream): string {
  const label = renamedFrom === undefined ? name : `${renamedFrom} as ${name}`;
  if (action === 'refused') return `  cannot restore ${label}: ${error?.message ?? ''}`;
  const takenAt = (merge ?? upload)?.source.manifestEntry?.takenAt?.replace(/\.\d+Z$/, 'Z');
  const origin = takenAt === undefined ? '' : `, backed up at ${takenAt}`;
  if (seriesReport !== undefined)
    return `  ${action === 'skip' ? 'merge' : action} ${label}${origin}: ${describeMerge(seriesReport)}`;
  if (merge !== undefined)
    return `  ${action} ${label}${origin}: ${action === 'skip' ? 'nothing would return' : describeMerge(merge.report)}`;
  if (action === 'skip' || action === 'update') return `  ${action} ${label}: it already exists`;
  const contents = `${countOf(expected.messages, 'message')}, ${formatBytes(expected.bytes)}, ${countOf(expected.consumers, 'consumer')}, ${countOf(upload?.config.num_replicas || 1, 'replica')}`;
  const { changes, batchStart } = upload?.rewritten ?? {};
  const filter = batchStart === undefined ? changes?.filter : { ...changes?.filter, until: { seq: batchStart - 1n } };
  const dropped =
    filtered === undefined || filter === undefined
      ? ''
      : `; keeps ${countOf(filtered.kept, 'message')} (${describeMessageFilter(filter)}) and drops ${countOf(filtered.dropped, 'message')}`;
  return `  ${action} ${label}: ${contents}${origin}${dropped}`;
}

/** Returns the steps that the warnings and the errors of a plan advise. */
export function stepsOfRestorePlan({ streams, configuration }: RestorePlan): NextStep[] {
  const changes = configuration?.items.map(({ change }) => change) ?? [];
  return collectSteps([...streams.flatMap((stream) => [stream, stream.error]), ...changes]);
}

/** Returns the status that a restore would have if every planned change succeeded. */
export function statusOfRestorePlan({ streams }: RestorePlan): RunStatus {
  const errors = streams.flatMap(({ action, error }) => (action === 'refused' && error !== undefined ? error : []));
  const status = statusOfErrors(errors, streams.length > errors.length);
  const isIncomplete = streams.some(
    (each) => each.shortfall?.differences.length || each.merge?.report.undeletedNames?.length || lacksMessages(each),
  );
  return status === 'ok' && isIncomplete ? 'incomplete' : status;
}

function lacksMessages({ advice = [] }: Pick<StreamRestoreResult, 'advice'>): boolean {
  return advice.some(({ isIncomplete }) => isIncomplete);
}

function statusOfErrors(errors: readonly PlainError[], hasOtherStreams: boolean): RunStatus {
  if (errors.some(({ code }) => isDamageCode(code))) return 'damaged';
  if (errors.some(({ code }) => code === 'streamNotEmpty')) return 'incomplete';
  return !hasOtherStreams ? 'failed' : errors.length > 0 ? 'incomplete' : 'ok';
}

interface RestoreAssessment extends Assessment {
  /** The sentence that opens the summary of a restore that did not succeed. */
  conclusion: string | undefined;
  /** The findings that are left out because the summary states them. Default: none. */
  summarized?: Finding[];
}

interface RestoreAssessmentOptions {
  /** Sentences about requested data that the plan did not include. */
  gaps?: readonly string[];
  /** Formats the paths in the findings. Default: absolute paths. */
  formatPath?: (path: string) => string;
}

/** Assesses a restore. The status is `ok` only if every restored stream was read back, matches, and would survive a crash. */
export function assessRestore(
  context: string,
  { streams, seconds }: RestoreResult,
  { gaps = [], formatPath = (path) => path }: RestoreAssessmentOptions = {},
): RestoreAssessment {
  const { refusal, others } = combineReplicaRefusals(streams);
  const outages = combineOutages(others, formatPath);
  const streamFindings = [
    ...outages.findings,
    ...outages.others.flatMap((each) => findStreamProblems(each, formatPath)),
  ];
  if (refusal) streamFindings.push({ severity: 'error', ...refusal });
  // Several streams can have the same next step.
  const distinct = new Map(streamFindings.map((each) => [each.kind === undefined ? each.text : each, each]));
  const findings = [
    ...distinct.values(),
    ...toFindings('error', gaps),
    ...toFindings('warning', describeUnprotectedStreams(streams)),
    ...findClientEffects(streams),
  ];
  const withOutcome = (outcome: StreamRestoreResult['outcome']) => streams.filter((each) => each.outcome === outcome);
  const restored = withOutcome('restored');
  const failed = withOutcome('failed');
  const messages = restored.reduce(
    (sum, { actual, expected, merged }) => sum + (merged?.returned ?? (actual ?? expected).messages),
    0,
  );
  const otherCounts = (['updated', 'skipped', 'failed', 'cancelled'] as const).flatMap((outcome) => {
    const { length } = withOutcome(outcome);
    return length === 0 ? [] : `${length} ${outcome === 'cancelled' ? 'canceled' : outcome}`;
  });
  const restoredText =
    restored.length === 0
      ? `No stream was restored into ${context}`
      : `Restored ${countOf(restored.length, 'stream')} (${countOf(messages, 'message')}) into ${context} in ${seconds.toFixed(1)} s`;
  const isOnlyUpdate = streams.length > 0 && withOutcome('updated').length === streams.length;
  const totals = isOnlyUpdate
    ? `Updated the configuration of ${countOf(streams.length, 'stream')} in ${context}.`
    : `${[restoredText, ...otherCounts].join('; ')}.`;
  const conclude = (status: RunStatus, conclusion: string) => ({
    ...createAssessment(status, `${conclusion} ${totals}`, findings),
    conclusion,
  });
  if (withOutcome('cancelled').length > 0) return conclude('cancelled', 'The restore was canceled.');
  // A failed stream that the server accepted has changed the server, so the run has a result.
  const hasResult = failed.length < streams.length || failed.some(({ actual }) => actual !== undefined);
  const status = statusOfErrors(
    failed.flatMap(({ error }) => error ?? []),
    hasResult,
  );
  if (status !== 'ok' || failed.length + gaps.length > 0) {
    const conclusion = `The restore ${hasResult || status === 'incomplete' ? 'is incomplete' : 'failed'}.`;
    return conclude(status === 'ok' ? 'incomplete' : status, conclusion);
  }
  if (
    streams.some(({ differences }) => differences.length > 0) ||
    restored.some(({ compared }) => compared !== 'equal')
  ) {
    return conclude('incomplete', 'The result was not confirmed to match the backup.');
  }
  if (streams.some(lacksMessages)) return conclude('incomplete', 'Some messages or deletions have not returned.');
  if (restored.some(({ mayBeLostInCrash }) => mayBeLostInCrash))
    return conclude('incomplete', 'The result is not protected from a server crash yet.');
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
  const changedCount = restored.flatMap((stream) => stream.changedConsumers ?? []).length;
  const exception =
    (omissions.length === 0 ? '' : `, without ${omissions.join(' and ')}`) +
    (changedCount === 0 ? '' : `, except for the configuration of ${countOf(changedCount, 'consumer')}`);
  const reference = restored.some(({ merged, mirror }) => merged ?? mirror?.returned)
    ? 'the planned merge'
    : 'the backup';
  const fewer = describeFewerMessages(restored);
  const rest = dropped + changedCount === 0 ? '' : ` The rest matches ${reference}${exception}.`;
  const comparison = fewer === undefined ? `The restored state matches ${reference}${exception}.` : fewer + rest;
  const summary = restored.length === 0 ? totals : `${totals} ${comparison}`;
  const remaining = findings.filter(({ text }) => text !== fewer);
  const summarized = findings.filter(({ text }) => text === fewer);
  return { ...createAssessment(status, summary, remaining), conclusion: undefined, summarized };
}

/** Returns one warning about all restored streams that a server crash can still lose, or none. */
export function describeUnprotectedStreams(streams: readonly StreamRestoreResult[]): string[] {
  const unprotected = streams.flatMap((each) => (each.mayBeLostInCrash ? each.restoredAs : []));
  return unprotected.length === 0 ? [] : [describeCrashRisk(unprotected)];
}

/** Returns whether an outage has kept a stream from being restored, and no step of its own completes it. A rollback does not. */
export function isMissingAfterOutage({ error, steps = [] }: StreamRestoreResult): boolean {
  const isCompleted = steps.some((step) => step.kind !== 'resolve' || step.resolution !== 'roll-back');
  return error !== undefined && isOutage(error) && !isCompleted;
}

/** Returns how long publishers were rejected and which clients need a restart, once for all streams. */
function findClientEffects(streams: readonly StreamRestoreResult[]): Finding[] {
  const hadReaders = streams.some(({ consumersInUse = [] }) => consumersInUse.length > 0);
  return [
    ...findPublisherOutage(streams.flatMap(({ replaced }) => replaced ?? [])),
    ...toFindings('warning', [describeAddedStarts(streams)]),
    ...toFindings(hadReaders ? 'warning' : 'note', [describeClientRestart(streams, 'result')], {
      kind: 'restart',
      brief: clientRestartReminder,
    }),
  ];
}

/** The server rejects a creation without the added start, and an update removes that start. */
function describeAddedStarts(streams: readonly StreamRestoreResult[]): string | undefined {
  const names = new Set(streams.flatMap(({ explained }) => explained.flatMap((each) => each.sourcingStream ?? [])));
  if (names.size === 0) return undefined;
  return (
    `If an application creates or updates ${names.size > 1 ? 'one of ' : ''}${joinFirstNames([...names], 5)}, have it skip that until each restored source has delivered a new message. ` +
    "Then update the stream with the application's configuration, which removes the opt_start_seq that now prevents duplicates."
  );
}

/** Returns a note with the longest pause of any stream. A pause that has not ended has its own finding. */
export function findPublisherOutage(
  streams: readonly Pick<ReplacedStream, 'pausedSeconds' | 'unfinished'>[],
): Finding[] {
  const pauses = streams.flatMap(({ pausedSeconds }) => pausedSeconds ?? []);
  if (pauses.length === 0 || streams.some(({ unfinished }) => unfinished)) return [];
  const text = `Publishers were rejected for up to ${Math.max(...pauses).toFixed(1)} s${pauses.length > 1 ? ' per stream' : ''}.`;
  return [{ severity: 'note', kind: 'clients', text }];
}

/** Codes of the errors whose message names the stream. The others can be about a file, a key or the connection. */
const streamCodes: ErrorCode[] = [
  'streamExists',
  'streamNotEmpty',
  'restoredDiffers',
  'serverError',
  'cancelled',
  'postponed',
  'shortLeader',
];

function findStreamProblems(result: StreamRestoreResult, formatPath: (path: string) => string): Finding[] {
  const { restoredAs: stream, outcome, error, differences, replaced, leftBehind, actual } = result;
  const notCompared =
    outcome === 'restored' && result.compared === 'notCompared'
      ? `${stream} was not compared with its backup. ${result.notComparedBecause ?? ''}`
      : undefined;
  // The server confirmed the restore of a stream that was read back, so that stream is no leftover.
  const leftover =
    leftBehind !== 'nothing' && actual === undefined ? describeLeftBehind(stream, leftBehind) : undefined;
  const namesStream = error !== undefined && streamCodes.includes(error.code);
  const findings = [
    ...toFindings('error', [error?.message], {
      kind: outcome === 'cancelled' ? 'canceled' : 'failed',
      namesStream,
      ...stepsFieldOf([error]),
    }),
    ...differences.flatMap((each) => toFindings('error', [`${describeDifference(stream, each)}.`])),
    ...findExpectedDifferences(result),
    ...toFindings('note', describeExpiredMessages(result)),
    ...toFindings('note', outcome === 'skipped' ? result.warnings : [], { isPlanned: true }),
    ...findMergeEffects(result),
    ...findMirrorEffects(result),
    ...(result.advice ?? []).map(({ isIncomplete, ...each }): Finding => ({
      ...each,
      severity: isIncomplete ? 'error' : 'warning',
      text: `${stream}: ${each.text}`,
    })),
    ...toFindings('error', [notCompared]),
    ...(replaced === undefined ? [] : [{ ...findOriginal(stream, replaced, formatPath), ...adviseOnOriginal(result) }]),
    ...toFindings('warning', [replaced?.reusedSequences && describeReusedSequences(stream, replaced.reusedSequences)], {
      brief: 'Sequences are used again, so connected clients can silently miss messages.',
    }),
    ...toFindings('urgent', replaced?.warnings, stepsFieldOf([result])),
    ...toFindings('urgent', [leftover], stepsFieldOf([result])),
    ...toFindings('urgent', result.nextSteps, stepsFieldOf([result])),
  ];
  return findings.map((finding) => ({ ...finding, stream }));
}

/** Returns the steps that bring back the messages which a failure may have left only in the safety backup. */
function adviseOnOriginal(result: StreamRestoreResult): { steps?: NextStep[] } {
  const { restoredAs, replaced, merged, outcome, error } = result;
  const { now, savedIn, unfinished } = replaced ?? {};
  const isStranded =
    now === 'replaced' ? merged && outcome === 'failed' : now === 'unknown' && error?.code === 'streamNotFound';
  // A resolution restores the safety backup, but sets aside the messages of a stream that has taken the name.
  const isNameTaken = now === 'onlyInBackup' && error?.code === 'streamExists';
  const steps =
    savedIn !== undefined && (isStranded || isNameTaken) ? [createSafetyMergeStep(restoredAs, savedIn)] : [];
  return stepsFieldOf([unfinished && result, { steps }]);
}

/** Returns one note without figures for the activity of running clients, and one for each other expected difference. */
function findExpectedDifferences(result: StreamRestoreResult): Finding[] {
  const { restoredAs: stream, explained, merged } = result;
  const findCause = (field: 'lastSeq' | 'messages', sign: number) =>
    explained.find(
      ({ kind, actual, expected }) => kind === field && Math.sign(Number(actual) - Number(expected)) === sign,
    )?.because;
  const growth = findCause('lastSeq', 1);
  const removal = findCause('messages', -1);
  const isConsumerActivity = (cause: string) => Object.values(consumerActivity).includes(cause);
  // The size and the sequences follow from the number of messages, which matters only if it has fallen.
  const notable = explained.filter(
    ({ because, sourcingStream }) =>
      sourcingStream === undefined && because !== removal && because !== growth && !isConsumerActivity(because),
  );
  const activity = [
    growth !== removal && growth,
    explained.some(({ because }) => isConsumerActivity(because)) && 'clients are reading it',
  ].filter(Boolean);
  const texts = notable.map((each) =>
    merged
      ? `${stream} has changed since the merge: ${each.because}.`
      : `${describeDifference(stream, each)}: ${each.because}.`,
  );
  return [
    ...toFindings('note', [describeFewerMessages([result]), ...new Set(texts)]),
    ...toFindings('note', activity.length === 0 ? [] : [`${stream} is in use: ${activity.join('; ')}.`], {
      kind: 'clients',
      brief: '',
    }),
  ];
}

function findMergeEffects({ restoredAs: stream, outcome, merged, steps }: StreamRestoreResult): Finding[] {
  if (merged === undefined) return [];
  const { unit, returned, kept, omitted } = merged;
  const remainder = unit === 'message' ? `, which kept its own ${groupDigits(kept)}` : '';
  const withName = (texts: string[]) => texts.map((text) => `${stream}: ${text}`);
  return [
    ...toFindings(
      'note',
      [
        outcome === 'skipped'
          ? `${stream} is unchanged, because the merge had nothing to add.`
          : `Merged ${countOf(returned, unit)} into ${stream}${remainder}.`,
      ],
      { kind: 'merged', brief: '' },
    ),
    ...toFindings('note', withName(describeRepeatedDeletions(merged))),
    ...toFindings('note', [merged.savedIn && `The values that were overwritten in ${stream} are in ${merged.savedIn}`]),
    ...toFindings('warning', withName(describeRenumbering(merged)), { kind: 'merged', isPlanned: true }),
    ...toFindings(
      omitted.filtered > 0 || merged.gap !== undefined ? 'warning' : 'note',
      withName(describeMergeOmissions(merged)),
      stepsFieldOf([{ steps }]),
    ),
  ];
}

function findMirrorEffects({ restoredAs: stream, outcome, merged, mirror }: StreamRestoreResult): Finding[] {
  const texts = outcome === 'restored' ? describeMirrorTail(merged?.mirror ?? mirror) : [];
  return toFindings(
    'note',
    texts.map((text) => `${stream}: ${text}`),
    { isPlanned: true },
  );
}

/** Returns sentences about the messages that a restored stream lacks, although it matches its plan. */
export function describeMissingMessages(result: StreamRestoreResult): string[] {
  return [...describeExpiredMessages(result), ...(result.merged ? describeMergeOmissions(result.merged) : [])];
}

function describeExpiredMessages({ restoredAs, expired }: StreamRestoreResult): string[] {
  if (expired === undefined) return [];
  const count = `${expired.exact ? '' : 'up to '}${countOf(expired.messages, 'message')}`;
  return [`${restoredAs}: ${count} had expired. ${keepExpiredAdvice}`];
}

/** Returns what became of the stream that a restore was to replace. */
export function findOriginal(name: string, replaced: ReplacedStream, formatPath = (path: string) => path): Finding {
  const savedIn = replaced.savedIn && formatPath(replaced.savedIn);
  const copy = replaced.unverifiedCopy && ` Its unverified copy is ${formatPath(replaced.unverifiedCopy)}`;
  const original = `The original stream ${name}`;
  switch (replaced.now) {
    case 'asItWas':
      return { severity: 'note', text: `The existing stream ${name} is unchanged.${copy ?? ''}` };
    case 'putBack':
      return { severity: 'note', text: `Stream ${name} was rolled back to its previous state.` };
    case 'deleted':
      return { severity: 'error', text: `${original}, which had never held a message, was deleted.` };
    case 'replaced':
      if (replaced.wasEmpty)
        return {
          severity: 'note',
          kind: 'replacedEmpty',
          brief: '',
          text: `Replaced ${name}, which had never held a message.`,
        };
      if (savedIn && replaced.setAsideMessages !== undefined) {
        const messages = countOf(replaced.setAsideMessages, 'message');
        const text = `${original}, with up to ${messages} that the restored one lacks, was backed up to ${savedIn}`;
        return { severity: 'note', kind: 'replaced', text };
      }
      if (savedIn) return { severity: 'note', kind: 'replaced', text: `${original} was backed up to ${savedIn}` };
      return {
        severity: 'note',
        text: copy
          ? `The damaged original stream ${name} was deleted.${copy}`
          : `${original}, which did not respond, was deleted without a safety backup.`,
      };
    case 'onlyInBackup': {
      const text = `${original} was deleted and could not be rolled back. Restore it from ${savedIn ?? 'a backup'}`;
      return { severity: 'urgent', kind: 'loss', text: copy ? `${text}.${copy}` : text };
    }
    case 'unknown': {
      const backup = savedIn ? ` Its safety backup is ${savedIn}` : (copy ?? ' It has no safety backup.');
      const text = `The replacement of ${name} did not finish, and the stream may be missing or reject publishers.${backup}`;
      return { severity: 'urgent', kind: 'loss', text };
    }
  }
}
