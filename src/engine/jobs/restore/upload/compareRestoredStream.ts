import { configuredStartSequence, inactiveThresholdMsOf } from '../../../config/fields/consumerSettings';
import { isServerOwnedConsumer, isSourcingConsumer } from '../../../config/names/serverOwned';
import { isBackupError } from '../../../errors';
import type {
  ConsumerInfo,
  ConsumerPosition,
  ConsumerSnapshot,
  SequencePair,
  StreamInfo,
  StreamState,
} from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { toStreamState } from '../../../nats/api/replies';
import type { Difference, Explained, StreamFigures } from '../../../results/runResults';
import { findRollup } from './findRollup';
import { explainMessageDifference, type RestoredStream } from './messageCauses';
import { resumeAfterSequence, isWorkQueue } from './recreateConsumers';
import type { PlannedUpload } from '../plan/restorePlan';
import { hasLostLastSequence } from '../../run/announcedState';
import { hasNoConsumers } from '../../run/hasNoConsumers';
import { statisticsOfState } from '../../verify/archiveStatistics';
import { countOf } from '../../../util/countOf';
import { groupDigits } from '../../../util/groupDigits';
import { poll } from '../../../util/retry';

/**
 * Time without progress after which consumer differences are final. A cluster proposes restored consumers one by one
 * after its success reply, and a consumer shows no position until it has a leader.
 */
const consumerSettleTimeoutMs = 10_000;

/** The server's reply to a successful restore. */
export interface RestoreSuccessReply {
  state: StreamState;
  /** Milliseconds by which the server's clock is ahead of this machine's. */
  clockAhead: number;
  /** Value of `performance.now()` at which the upload ended. The server starts the consumers only after that. */
  recoveryStartTime: number;
}

interface RestoreComparison {
  actual: StreamFigures;
  differences: Difference[];
  explained: Explained[];
  /**
   * True if the stream state in the server's restore reply already differed from the archive, and no known cause
   * explains the difference.
   */
  lost: boolean;
  /** Recreated consumers that are still unused and start at an earlier sequence than expected. */
  earlyConsumers: ConsumerSnapshot[];
  /** Reason why the consumers or the number of messages could not be compared. */
  notComparedBecause?: string;
}

/** Reads a restored stream and compares its statistics, consumers and consumer positions with the backup. */
export async function compareRestoredStream(
  api: JetStreamApi,
  expected: StreamFigures,
  upload: PlannedUpload,
  reply: RestoreSuccessReply,
): Promise<RestoreComparison> {
  let minUnsettled = Infinity;
  let deadline = Infinity;
  let startedAt = 0;
  const read = () => {
    // Listing consumers waits 4 seconds for a consumer that has no leader yet, so compare the deadline with the start
    // of the read, not its end.
    startedAt = performance.now();
    return readAndCompareOnce(api, expected, upload, reply);
  };
  const isDone = ({ unsettled }: { unsettled: number }) => {
    if (unsettled === 0 || !api.clustered) return true;
    if (unsettled < minUnsettled) {
      minUnsettled = unsettled;
      deadline = performance.now() + consumerSettleTimeoutMs;
    }
    return startedAt > deadline;
  };
  const { comparison } = await poll(read, { delayMs: 200, isDone });
  return comparison;
}

/** Reads and compares the stream once. `unsettled` counts the differences that a cluster may still resolve. */
async function readAndCompareOnce(
  api: JetStreamApi,
  expected: StreamFigures,
  upload: PlannedUpload,
  reply: RestoreSuccessReply,
): Promise<{ comparison: RestoreComparison; unsettled: number }> {
  const { summary, config: sent } = upload;
  // Read the stream before its consumers, so that the consumer positions account for every message that has been
  // removed.
  const info = await api.streamInfo(sent.name);
  const { state } = info;
  const listing = hasNoConsumers(api, info) ? [] : await orDenial(api.listConsumers(sent.name));
  const isUnlisted = isBackupError(listing) && expected.consumers + state.consumerCount > 0;
  const listed = isBackupError(listing) ? [] : listing;
  const consumers = isUnlisted ? undefined : listed;
  const restoredStream = { summary, sent, consumers, now: Date.now() + reply.clockAhead, rules: api.rules };
  let messages = compareMessages(restoredStream, expected, reply.state, state);
  if (messages.differences.length > 0 && state.lastSeq > summary.lastSeq) {
    const rollups = await findRollup(api, info, summary.lastSeq);
    messages = compareMessages({ ...restoredStream, rollups }, expected, reply.state, state);
  }
  const comparison: RestoreComparison = {
    ...messages,
    actual: statisticsOfState(state, consumers?.length ?? state.consumerCount),
    explained: [...messages.explained, ...explainLostLastSequence(upload, state)],
    earlyConsumers: [],
  };
  if (isUnlisted) {
    const unchecked =
      messages.notComparedBecause === undefined
        ? 'Only its messages were checked, not its consumers'
        : `${messages.notComparedBecause} Its consumers were not checked`;
    const notComparedBecause =
      `${unchecked}: the backup has ${expected.consumers}, and the server ` +
      `reports ${state.consumerCount}. ${listing.message}`;
    return { comparison: { ...comparison, notComparedBecause }, unsettled: 0 };
  }
  const ageMs = performance.now() - reply.recoveryStartTime;
  const { differences, explained, earlyConsumers, unsettled } = compareConsumers(expected, upload, info, listed, ageMs);
  comparison.differences.push(...differences);
  comparison.explained.push(...explained);
  return { comparison: { ...comparison, earlyConsumers }, unsettled };
}

/** @param ageMs Longest time for which the restored consumers can have run. */
function compareConsumers(
  expected: StreamFigures,
  { source, summary }: PlannedUpload,
  { state, config }: StreamInfo,
  consumers: readonly ConsumerInfo[],
  ageMs: number,
) {
  const recreated = source.missingConsumers;
  const live = new Map(consumers.map((consumer) => [consumer.name, consumer]));
  const hasExpired = ({ name, config }: ConsumerSnapshot) => !live.has(name) && inactiveThresholdMsOf(config) <= ageMs;
  const expiredCount = summary.consumers.filter(hasExpired).length;
  const positions = summary.consumers.map((saved) => {
    const found = live.get(saved.name);
    const because = hasExpired(saved)
      ? 'the server deletes a consumer that has no client after its inactive_threshold'
      : found && explainPositionChange(saved, found.position, state.firstSeq, summary.lastSeq);
    return { because, differences: compareConsumerPosition(saved, found, state.firstSeq) };
  });
  const compareStart = (saved: ConsumerSnapshot) =>
    compareConsumerStart(saved, live.get(saved.name), state.firstSeq, isWorkQueue(config));
  const unsettled = [
    ...positions.flatMap(({ because, differences }) => (because === undefined ? differences : [])),
    ...recreated.flatMap(compareStart),
  ];
  const known = new Set([...summary.consumers, ...recreated].map(({ name }) => name));
  const added = consumers.filter(({ name }) => !known.has(name));
  // Watchers, mirrors and sourcing streams create their consumers as soon as the stream exists.
  const isAutomatic = ({ config }: ConsumerInfo) => config.durable_name === undefined || isServerOwnedConsumer(config);
  const automatic = added.filter(isAutomatic);
  const describeAdded = ({ name }: ConsumerInfo) => diffValues(`consumer ${name}`, 'missing', 'present');
  const explain = (differences: Difference[], because: string | undefined): Explained[] =>
    because === undefined ? [] : differences.map((each) => ({ ...each, because }));
  return {
    differences: [
      ...diffValues('consumers', expected.consumers - expiredCount, consumers.length - automatic.length),
      ...unsettled,
      ...added.filter((consumer) => !isAutomatic(consumer)).flatMap(describeAdded),
    ],
    explained: [
      ...positions.flatMap(({ differences, because }) => explain(differences, because)),
      ...explain(automatic.flatMap(describeAdded), 'a client or the server has created a consumer since the restore'),
    ],
    earlyConsumers: recreated.filter(
      (saved) =>
        live.has(saved.name) && compareStart(saved).some((each) => BigInt(each.actual) < BigInt(each.expected)),
    ),
    unsettled: unsettled.length,
  };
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
    ? diffValues('messages when it was restored', expected.messages, replyState.messages)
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
  // A stream that never had a message can report a first sequence of 0 or 1 (2.15.2 restores it with 1).
  const isUnused = expected.lastSeq === '0' && actual.lastSeq === '0';
  const compared = isUnused ? fields.filter((field) => field !== 'firstSeq') : fields;
  return compared.flatMap((field) => diffValues(field, expected[field], actual[field]));
}

function compareConsumerPosition(
  saved: ConsumerSnapshot,
  live: ConsumerInfo | undefined,
  firstSeq: bigint,
): Difference[] {
  if (live === undefined) return diffValues(`consumer ${saved.name}`, 'present', 'missing');
  if (wasMovedToFirstMessage(saved, live, firstSeq)) return [];
  // Treat all positions before the first message as equal, because a server may report any of them (seen for unused
  // consumers with three replicas).
  const normalize = ({ consumer, stream }: SequencePair) => `${consumer} ${stream < firstSeq ? firstSeq - 1n : stream}`;
  const compare = (what: string, expected: SequencePair, actual: SequencePair) =>
    normalize(expected) === normalize(actual)
      ? []
      : diffValues(`consumer ${saved.name}: ${what}`, formatSequencePair(expected), formatSequencePair(actual));
  return [
    ...compare('ack floor', saved.position.ackFloor, live.position.ackFloor),
    ...compare('delivered', saved.position.delivered, live.position.delivered),
    ...diffValues(`consumer ${saved.name}: ack pending`, saved.position.ackPending, live.position.ackPending),
  ];
}

/** Explains why a consumer's position differs from the backup. Returns undefined if there is no explanation. */
function explainPositionChange(
  { config, position: saved }: ConsumerSnapshot,
  live: ConsumerPosition,
  firstSeq: bigint,
  lastSeq: bigint,
): string | undefined {
  // A standalone server resets a sourcing consumer to its ack floor when it loads the consumer (2.14+).
  if (isSourcingConsumer(config) && live.delivered.consumer === 0n && live.delivered.stream <= saved.delivered.stream)
    return 'the server resets its own sourcing consumers';
  if (live.delivered.consumer > saved.delivered.consumer) return 'the consumer has been used since the restore';
  // A V2 archive records a position beyond the end of the stream as its last sequence. The server then starts an unused
  // consumer from its configuration again (measured on 2.15.2).
  const isUnused = saved.delivered.consumer === 0n && live.delivered.consumer === 0n;
  const isAtStart = live.delivered.stream === configuredStartSequence(config) - 1n;
  if (isUnused && isAtStart && live.delivered.stream > lastSeq) return 'its configured start is after the last message';
  // Measured on 2.15.2: the messages above the ack floor are redelivered.
  const isReset = live.delivered.consumer === 0n && live.delivered.stream < firstSeq;
  if (isReset && saved.ackFloor.stream < firstSeq - 1n) {
    return 'its ack floor was before the first message, so the server restarted it from that message';
  }
  const isSameDelivered = live.delivered.consumer === saved.delivered.consumer;
  const hasMorePending = live.ackFloor.consumer < saved.ackFloor.consumer || live.ackPending > saved.ackPending;
  if (!isSameDelivered || hasMorePending) return undefined;
  // Servers also save pending acknowledgments for messages that no longer exist.
  return live.ackPending < saved.ackPending ? 'its pending messages were acknowledged or no longer exist' : undefined;
}

function explainLostLastSequence({ source, summary }: PlannedUpload, state: StreamState): Explained[] {
  const announced = toStreamState(source.state);
  if (!hasLostLastSequence(summary, announced) || state.lastSeq >= announced.lastSeq) return [];
  const [lost] = diffValues('lastSeq', String(announced.lastSeq), String(state.lastSeq));
  return lost === undefined ? [] : [{ ...lost, because: 'the original server had not saved this sequence' }];
}

/**
 * Returns whether the server moved a consumer that was positioned before the oldest message to that message. This also
 * resets the consumer sequence (measured on 2.15.2).
 */
function wasMovedToFirstMessage(saved: ConsumerSnapshot, live: ConsumerInfo, firstSeq: bigint): boolean {
  const beforeFirst = firstSeq - 1n;
  const { delivered, ackFloor } = live.position;
  return saved.position.delivered.stream < beforeFirst && delivered.stream < firstSeq && ackFloor.stream < firstSeq;
}

/**
 * Compares the start of a recreated consumer with the backup. Such a consumer counts its own sequence from zero, and
 * may report an ack floor of 0 until the first acknowledgment (measured on 2.9.10 and 2.14.9), so its delivered
 * sequence is used instead. Once a client has consumed messages, there is nothing left to compare.
 */
export function compareConsumerStart(
  saved: ConsumerSnapshot,
  live: ConsumerInfo | undefined,
  firstSeq: bigint,
  workQueue: boolean,
): Difference[] {
  if (live === undefined) return diffValues(`consumer ${saved.name}`, 'present', 'missing');
  const { delivered } = live.position;
  if (workQueue || delivered.consumer > 0n) return [];
  // All positions before the first message are equivalent.
  const normalize = (seq: bigint) => String(seq < firstSeq ? firstSeq - 1n : seq);
  // A consumer that never received a message may have advanced past messages that its filter excludes. It misses
  // nothing if it resumes at its configured start.
  const beforeStart = configuredStartSequence(saved.config) - 1n;
  const { consumer: deliveredCount, stream: deliveredStreamSeq } = saved.position.delivered;
  const hasOnlySkipped =
    deliveredCount === 0n &&
    saved.config['deliver_policy'] === 'by_start_sequence' &&
    deliveredStreamSeq >= beforeStart;
  if (hasOnlySkipped && normalize(delivered.stream) === normalize(beforeStart)) return [];
  return diffValues(
    `consumer ${saved.name}: goes on after`,
    normalize(resumeAfterSequence(saved)),
    normalize(delivered.stream),
  );
}

function diffValues(what: string, expected: string | number, actual: string | number): Difference[] {
  return expected === actual ? [] : [{ what, expected: String(expected), actual: String(actual) }];
}

function formatSequencePair(position: SequencePair): string {
  return `consumer sequence ${position.consumer}, stream sequence ${position.stream}`;
}
