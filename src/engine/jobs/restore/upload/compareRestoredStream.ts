import { limitOf } from '../../../config/fields/streamLimits';
import { isBackupError, type BackupError } from '../../../errors';
import type { ConsumerInfo, ConsumerSnapshot, StreamConfig, StreamInfo, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { toStreamState } from '../../../nats/api/replies';
import { readLiveSequences, type LiveSequences } from '../../../nats/messages/readLiveSequences';
import type { Difference, Explained, StreamFigures } from '../../../results/runResults';
import { poll } from '../../../util/async/retry';
import { countOf, groupDigits } from '../../../util/text/format';
import { findConsumersAhead } from '../../server/consumersAhead';
import { hasNoConsumers } from '../../server/hasNoConsumers';
import { statisticsOfState } from '../../sets/verify/archiveStatistics';
import { countRemovedMessages, hasLostLastSequence } from '../../source/announcedState';
import type { RelaxedLimit } from '../checks/findRelaxedLimits';
import { predictLimitRemovals } from '../checks/limitRemovals';
import type { ChangedConsumer } from '../plan/effects/consumerRecreation';
import { describeRetentionLoss, describeUploadLoss, mayDropByTtl } from '../plan/effects/describeUploadLoss';
import type { PlannedUpload } from '../plan/restorePlan';
import {
  compareConsumers,
  describeSkip,
  findChangedConsumers,
  findRestartedConsumers,
  findSkippingConsumers,
} from './compareConsumers';
import { countConsumedMessages, countNewerMissing, type RunRemovalsTask } from './countConsumedMessages';
import { countSubjectEvictions } from './countSubjectEvictions';
import { createRestoredInfoReader } from './createRestoredInfoReader';
import { diffValues } from './diffValues';
import { findConsumersPastBacklog, findWaitingConsumers } from './findWaitingConsumers';
import { explainMessageDifference, findRollup, removesAckedMessages, type RestoredStream } from './messageCauses';

/**
 * Time without progress after which consumer differences are final. A cluster proposes restored consumers one by one
 * after its success reply, and a consumer shows no position until it has a leader.
 */
const consumerSettleTimeoutMs = 10_000;

/** The server's reply to a successful restore. */
export interface RestoreSuccessReply {
  /** The configuration with the server's defaults. Absent if the reply was lost. */
  config?: StreamConfig;
  state: StreamState;
  /** Milliseconds by which the server's clock is ahead of this machine's. */
  clockAhead: number;
  /** Value of `performance.now()` at which the upload ended. The server starts the consumers only after that. */
  recoveryStartTime: number;
  /** The limits that were relaxed for the upload, and that `state` therefore does not reflect. Default: none. */
  limits?: readonly RelaxedLimit[];
}

export interface RestoreComparison {
  actual: StreamFigures;
  differences: Difference[];
  explained: Explained[];
  /** Advice about the differences. */
  nextSteps: string[];
  /**
   * True if the stream state in the server's restore reply already differed from the archive, and no known cause
   * explains the difference.
   */
  lost: boolean;
  /** Recreated consumers that are still unused and start at an earlier sequence than expected. */
  earlyConsumers: ConsumerSnapshot[];
  changedConsumers: ChangedConsumer[];
  /** Reason why the consumers or the number of messages could not be compared. */
  notComparedBecause?: string;
}

/** A restored stream at one moment, and how its consumers compare with the backup. */
interface Reading extends Pick<RestoreComparison, 'differences' | 'explained' | 'earlyConsumers'> {
  info: StreamInfo & Partial<LiveSequences>;
  /** The consumers, or the denial of their listing. */
  listing: ConsumerInfo[] | BackupError;
  /** Number of differences that a cluster may still resolve. */
  unsettled: number;
}

/** Reads a restored stream and compares its statistics, consumers and consumer positions with the backup. */
export async function compareRestoredStream(
  api: JetStreamApi,
  expected: StreamFigures,
  upload: PlannedUpload,
  reply: RestoreSuccessReply,
  runTask: RunRemovalsTask,
): Promise<RestoreComparison> {
  const { summary, config: sent } = upload;
  const { info, listing, differences, explained, earlyConsumers } = await readSettled(api, expected, upload, reply);
  const { state, ranges } = info;
  const consumers = isBackupError(listing) ? undefined : listing;
  const stream: RestoredStream = {
    summary,
    sent,
    consumers,
    newerMissingCount: ranges && countNewerMissing(upload, { state, ranges }),
    canExpireByTtl:
      sent['allow_msg_ttl'] === true || (summary.format === 'v2' && upload.source.config['allow_msg_ttl'] === true),
    now: Date.now() + reply.clockAhead,
    rules: api.rules,
    relaxedLimits: reply.limits ?? [],
  };
  if (ranges && mayEvictBySubject(upload, state))
    stream.subjectEvictions = await countSubjectEvictions(api, upload, info, ranges, runTask);
  const compare = () => compareMessages(stream, expected, reply.state, state);
  // If the consumers cannot be listed, the archived ones still identify the failed jobs, but explain no removal.
  const shouldCount = consumers
    ? compare().differences.length > 0 && removesAckedMessages(sent)
    : upload.conditions?.isUpdateDenied && compare().notComparedBecause !== undefined;
  const consumed = shouldCount
    ? await countConsumedMessages(upload, { state, ranges, consumers: consumers ?? summary.consumers }, runTask)
    : undefined;
  stream.consumed = consumers && consumed;
  if (compare().differences.length > 0 && state.lastSeq > summary.lastSeq)
    stream.rollups = await findRollup(api, info, summary.lastSeq);
  const dueCount = expected.messages + Math.max(0, Number(state.lastSeq - summary.lastSeq));
  const mayHaveExpired = mayDropByTtl(upload, stream.now);
  const hasDropped = mayHaveExpired ? compare().differences.length > 0 : (consumed?.unneeded ?? 0) > 0;
  const loss =
    describeRetentionLoss(upload, consumed?.failed) ??
    (hasDropped && state.messages < dueCount ? describeUploadLoss(upload, stream.now) : undefined);
  // A rollback would lose such messages too, so they get a difference of their own, which does not fail the upload.
  const dropped = loss === undefined ? [] : diffValues('droppedMessages', 'messages', dueCount, state.messages);
  stream.canExpireByTtl ||= mayHaveExpired;
  const messages = compare();
  const comparison: RestoreComparison = {
    ...messages,
    nextSteps: loss === undefined ? [] : [loss],
    differences: [...dropped, ...messages.differences, ...findDisplacedMessages(stream, upload, state), ...differences],
    actual: statisticsOfState(state, consumers?.length ?? state.consumerCount),
    explained: [
      ...(loss === undefined ? messages.explained : []),
      ...explainLostLastSequence(upload, state),
      ...explained,
    ],
    earlyConsumers,
    changedConsumers: findChangedConsumers(upload, consumers ?? []),
  };
  if (!isBackupError(listing)) return comparison;
  const unchecked =
    messages.notComparedBecause === undefined
      ? 'Only its messages were checked, not its consumers'
      : `${messages.notComparedBecause} Its consumers were not checked`;
  const notComparedBecause =
    `${unchecked}: the backup has ${expected.consumers}, and the server ` +
    `reports ${state.consumerCount}. ${listing.message}`;
  return { ...comparison, notComparedBecause };
}

/** Reads a restored stream until a cluster has settled its consumers. */
async function readSettled(
  api: JetStreamApi,
  expected: StreamFigures,
  upload: PlannedUpload,
  reply: RestoreSuccessReply,
): Promise<Reading> {
  let minUnsettled = Infinity;
  let deadline = Infinity;
  let startedAt = 0;
  const readInfo = createRestoredInfoReader(api, upload.config.name, reply.state);
  const restarts = new Map<string, Difference>();
  const read = async () => {
    // Listing consumers waits 4 seconds for a consumer that has no leader yet, so compare the deadline with the start
    // of the read, not its end.
    startedAt = performance.now();
    const info = await withSequences(api, await readInfo(), upload);
    return await readConsumers(api, info, expected, upload, reply, restarts);
  };
  const isDone = ({ unsettled }: Reading) => {
    if (unsettled === 0 || !api.clustered) return true;
    if (unsettled < minUnsettled) {
      minUnsettled = unsettled;
      deadline = performance.now() + consumerSettleTimeoutMs;
    }
    return startedAt > deadline;
  };
  return await poll(read, { delayMs: 200, isDone });
}

function mayEvictBySubject({ config, summary }: PlannedUpload, { lastSeq }: StreamState): boolean {
  return lastSeq > summary.lastSeq && limitOf(config, 'max_msgs_per_subject') < Infinity;
}

/** Reads a stream again with the sequences of its messages, if its consumers or newer messages may have removed some. */
async function withSequences(api: JetStreamApi, info: StreamInfo, upload: PlannedUpload): Promise<Reading['info']> {
  const { config, summary } = upload;
  const { messages, lastSeq } = info.state;
  const mayRemove = removesAckedMessages(config) || mayEvictBySubject(upload, info.state);
  if (!mayRemove || messages >= summary.messages + Number(lastSeq - summary.lastSeq)) return info;
  const live = await readLiveSequences(api.connection, config.name);
  // A replica that is still catching up may have replied.
  return live.state.lastSeq < lastSeq ? info : live;
}

/**
 * Reads the consumers of a stream once, and compares them. Call this after reading the stream, so that their positions account for
 * every message that has been removed.
 *
 * @param restarts The restarted consumers of all readings, by name. A consumer that has caught up can look as if it had continued.
 */
async function readConsumers(
  api: JetStreamApi,
  info: Reading['info'],
  expected: StreamFigures,
  upload: PlannedUpload,
  reply: RestoreSuccessReply,
  restarts: Map<string, Difference>,
): Promise<Reading> {
  const { summary, config } = upload;
  const { state } = info;
  const listing = hasNoConsumers(api, info) ? [] : await orDenial(api.listConsumers(config.name));
  if (isBackupError(listing) && expected.consumers + state.consumerCount > 0)
    return { info, listing, differences: [], explained: [], earlyConsumers: [], unsettled: 0 };
  const listed = isBackupError(listing) ? [] : listing;
  const ageMs = performance.now() - reply.recoveryStartTime;
  const { differences, explained, earlyConsumers, unsettled } = compareConsumers(
    expected,
    upload,
    info,
    listed,
    ageMs,
    Date.now() + reply.clockAhead,
    await findWaitingConsumers(api, info, summary.consumers, listed),
  );
  const moved = [
    ...findRestartedConsumers(summary, listed, state.firstSeq),
    ...findSkippingConsumers(upload, listed, state.firstSeq),
  ];
  for (const [name, difference] of moved) if (!restarts.has(name)) restarts.set(name, difference);
  const ahead = (await findConsumersAhead(api, info, listed)).flatMap(({ name, deliveredSeq, lastSeq }) =>
    diffValues('consumer', `consumer ${name}: position`, `at most ${lastSeq}`, deliveredSeq),
  );
  const archived = new Set(summary.consumers.map(({ name }) => name));
  const candidates = listed.filter(({ name }) => archived.has(name) && !restarts.has(name));
  const skips = (await findConsumersPastBacklog(api, info, summary.lastSeq, candidates)).map(({ name, position }) =>
    describeSkip(name, position.delivered.stream),
  );
  differences.push(...restarts.values(), ...skips, ...ahead);
  return { info, listing: listed, differences, explained, earlyConsumers, unsettled: unsettled + skips.length };
}

/**
 * Compares both the state in the restore reply and the current state with the archive. Each is evaluated separately, so
 * that newer messages cannot hide a loss.
 */
function compareMessages(
  stream: RestoredStream,
  expected: StreamFigures,
  replyState: StreamState,
  state: StreamState,
): Pick<RestoreComparison, 'lost' | 'differences' | 'explained' | 'notComparedBecause'> {
  const statistics = compareStatistics(
    expected,
    statisticsOfState(state),
    comparableStatistics(stream.sent.storage === 'memory'),
  );
  const replyComparison = explainMessageDifference(stream, expected, replyState);
  const currentComparison = explainMessageDifference(stream, expected, state);
  const lost = !replyComparison.same && replyComparison.why === undefined;
  const replyDifferences = lost
    ? diffValues('messages', 'messages when it was restored', expected.messages, replyState.messages)
    : [];
  const because = currentComparison.same ? undefined : currentComparison.why;
  const [possibleCause] = [currentComparison, replyComparison].flatMap((each) =>
    !each.same && each.isUnverified ? [each.why] : [],
  );
  if (possibleCause !== undefined && because !== undefined) {
    const notComparedBecause =
      `Messages are missing, and the cause could not be verified: ${possibleCause}. ` +
      `The backup has ${countOf(expected.messages, 'message')}, and the stream has ${groupDigits(state.messages)}.`;
    return { lost, differences: replyDifferences, explained: [], notComparedBecause };
  }
  if (because !== undefined) {
    return { lost, differences: replyDifferences, explained: statistics.map((each) => ({ ...each, because })) };
  }
  // If the archive does not record all deletions, its byte count and first sequence are only approximate.
  const known = currentComparison.same && !stream.summary.exact ? [] : statistics;
  return { lost, differences: [...known, ...(known.length === 0 ? replyDifferences : [])], explained: [] };
}

/** Returns the statistics that can be compared. Memory storage counts bytes differently from an archive. */
function comparableStatistics(inMemory: boolean): readonly (keyof StreamFigures)[] {
  return inMemory ? ['messages', 'firstSeq', 'lastSeq'] : ['messages', 'bytes', 'firstSeq', 'lastSeq'];
}

function compareStatistics(
  expected: StreamFigures,
  actual: StreamFigures,
  fields: readonly (keyof StreamFigures)[],
): Difference[] {
  // The first sequence of an empty stream refers to no message, and the next message overwrites it. 2.15.2 restores an
  // unused stream with 1, and 2.9.10 can report 0 for the drained stream of a later server.
  const areEmpty = expected.messages === 0 && actual.messages === 0;
  const compared = areEmpty ? fields.filter((field) => field !== 'firstSeq') : fields;
  return compared.flatMap((field) =>
    diffValues(field === 'messages' || field === 'lastSeq' ? field : 'content', field, expected[field], actual[field]),
  );
}

/**
 * Returns a difference if removed messages have reappeared and pushed the stream's oldest live messages over a limit.
 * The limit explains that removal from the archive, but the original stream had those messages under the same limit.
 */
function findDisplacedMessages(
  stream: RestoredStream,
  { source, summary }: PlannedUpload,
  state: StreamState,
): Difference[] {
  const announced = toStreamState(source.state);
  if (countRemovedMessages(summary, announced) === 0 || announced.messages === 0) return [];
  if (state.lastSeq !== announced.lastSeq || state.firstSeq <= announced.firstSeq) return [];
  const { sent } = stream;
  const removals = predictLimitRemovals(stream).filter(({ messages }) => messages > 0);
  const hasOtherCause =
    (sent.retention ?? 'limits') !== 'limits' ||
    summary.expiring !== undefined ||
    removals.some(({ field }) => field === 'max_age' || sent[field] !== source.config[field]);
  if (removals.length === 0 || hasOtherCause) return [];
  return diffValues(
    'content',
    'firstSeq, after reappearing messages exceeded a limit',
    String(announced.firstSeq),
    String(state.firstSeq),
  );
}

function explainLostLastSequence({ source, summary }: PlannedUpload, state: StreamState): Explained[] {
  const announced = toStreamState(source.state);
  if (!hasLostLastSequence(summary, announced) || state.lastSeq >= announced.lastSeq) return [];
  const [lost] = diffValues('lastSeq', 'lastSeq', String(announced.lastSeq), String(state.lastSeq));
  return lost === undefined ? [] : [{ ...lost, because: 'the original server had not saved this sequence' }];
}
