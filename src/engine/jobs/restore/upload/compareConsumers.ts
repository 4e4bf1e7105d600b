import {
  configuredStartSequence,
  filterSubjectsOf,
  inactiveThresholdMsOf,
  isAwaitingFollower,
  resumeAfterSequence,
} from '../../../config/fields/consumerSettings';
import { limitFields, limitOf } from '../../../config/fields/streamLimits';
import { isTemporaryReader } from '../../../config/names/isTemporaryReader';
import { isSourcingConsumer, isUsersDurableConsumer, isUsersFollowerConsumer } from '../../../config/names/serverOwned';
import type {
  ArchiveSummary,
  ConsumerConfig,
  ConsumerInfo,
  ConsumerPosition,
  ConsumerSnapshot,
  SequencePair,
  StreamInfo,
} from '../../../model';
import { textOf } from '../../../nats/api/replies';
import { withoutBackupConsumers } from '../../../nats/connection/readOnly';
import type { Difference, Explained, StreamFigures } from '../../../results/runResults';
import { hasResettablePolicy } from '../../server/consumerPositioning';
import type { ChangedConsumer } from '../plan/effects/consumerRecreation';
import type { PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';

/** The causes of the differences that any running application produces. */
export const consumerActivity = {
  used: 'the consumer has been used since the restore',
  created: 'a client or the server has created a consumer since the restore',
};

/** Allowance for the error in the estimate of the server's clock. */
const clockToleranceMs = 1000;

/**
 * Compares the consumers of a restored stream, and their positions, with the backup.
 *
 * @param ageMs Longest time for which the restored consumers can have run.
 * @param serverNow The server's time in milliseconds since 1970. Default: this machine's.
 * @param waiting The result of `findWaitingConsumers`. Default: none.
 */
export function compareConsumers(
  expected: StreamFigures,
  { source, summary }: PlannedUpload,
  { state, config }: StreamInfo,
  consumers: readonly ConsumerInfo[],
  ageMs: number,
  serverNow = Date.now(),
  waiting: ReadonlySet<string> = new Set(),
) {
  const recreated = source.missingConsumers;
  const live = new Map(consumers.map((consumer) => [consumer.name, consumer]));
  const isRemoved = ({ name, config }: ConsumerSnapshot) =>
    !live.has(name) && explainRemoval(config, ageMs) !== undefined;
  const archived = withoutBackupConsumers(summary.consumers);
  const removed = [...archived, ...recreated].filter(isRemoved);
  const positions = archived
    .filter((saved) => !isRemoved(saved))
    .map((saved) => {
      const found = live.get(saved.name);
      const change = found && explainPositionChange(saved, found, state.firstSeq, summary);
      const because = change ?? (waiting.has(saved.name) ? consumerActivity.used : undefined);
      return { saved, because, differences: compareConsumerPosition(saved, found, state.firstSeq) };
    });
  const compareStart = (saved: ConsumerSnapshot) =>
    compareConsumerStart(saved, live.get(saved.name), state.firstSeq, config.retention === 'workqueue');
  const unsettled = [
    ...positions.flatMap(({ because, differences }) => (because === undefined ? differences : [])),
    ...recreated.filter((saved) => !isRemoved(saved)).flatMap(compareStart),
  ];
  const known = new Set([...summary.consumers, ...recreated].map(({ name }) => name));
  const added = consumers.filter(({ name }) => !known.has(name));
  // Watchers, mirrors and sourcing streams create their consumers as soon as the stream exists, and so do many
  // applications. An older durable consumer is a leftover.
  const isNew = ({ config, created }: ConsumerInfo) =>
    !isUsersDurableConsumer(config) || Date.parse(created) >= serverNow - ageMs - clockToleranceMs;
  const created = added.filter(isNew);
  const isLasting = (consumer: ConsumerSnapshot) => !isTemporaryReader(consumer.config, config);
  const describeAdded = ({ name }: ConsumerInfo) => diffValues('consumer', `consumer ${name}`, 'missing', 'present');
  const explain = (differences: Difference[], because: string | undefined): Explained[] =>
    because === undefined ? [] : differences.map((each) => ({ ...each, because }));
  return {
    differences: [
      ...diffValues('consumer', 'consumers', expected.consumers - removed.length, consumers.length - created.length),
      ...unsettled,
      ...added.filter((consumer) => !isNew(consumer)).flatMap(describeAdded),
    ],
    explained: [
      ...removed
        .filter(isLasting)
        .flatMap(({ name, config }) =>
          explain(
            diffValues('missingConsumer', `consumer ${name}`, 'present', 'missing'),
            explainRemoval(config, ageMs),
          ),
        ),
      ...positions.flatMap(({ saved, differences, because }) =>
        isLasting(saved) ? explain(differences, because) : [],
      ),
      ...explain(created.flatMap(describeAdded), consumerActivity.created),
    ],
    earlyConsumers: recreated.filter(
      (saved) =>
        live.has(saved.name) && compareStart(saved).some((each) => BigInt(each.actual) < BigInt(each.expected)),
    ),
    unsettled: unsettled.length,
  };
}

/** Returns a difference, by name, for each durable consumer that is delivering messages from before its saved position. */
export function findRestartedConsumers(
  summary: Pick<ArchiveSummary, 'consumers' | 'messages' | 'lastSeq'>,
  consumers: readonly ConsumerInfo[],
  firstSeq: bigint,
): [string, Difference][] {
  const positions = new Map(consumers.map(({ name, position }) => [name, position]));
  return summary.consumers.flatMap(({ name, config, position: saved }): [string, Difference][] => {
    const { consumer: count = 0n, stream: seq = 0n } = positions.get(name)?.delivered ?? {};
    // The stream has no message that the consumer had finished.
    const hasNoHistory = (saved.ackPending > 0 ? saved.ackFloor : saved.delivered).stream < firstSeq;
    if (count === 0n || hasNoHistory || !isUsersDurableConsumer(config)) return [];
    if (mayBeResetByFollower(config, saved, { consumer: count, stream: seq })) return [];
    const owedCount = seq - saved.delivered.stream + BigInt(saved.ackPending);
    const historyCount = BigInt(summary.messages) - (summary.lastSeq - seq);
    const maxFirstDeliveries = saved.delivered.consumer + owedCount;
    // Redeliveries raise the count too, but only if a message was owed, and hardly by the stream's whole history.
    const hasReplayed = count > maxFirstDeliveries && (owedCount === 0n || count === historyCount);
    if (seq >= saved.delivered.stream && !hasReplayed) return [];
    const expected = `after sequence ${saved.delivered.stream}`;
    return [
      [name, { kind: 'consumer', what: `consumer ${name}: start`, expected, actual: 'the beginning of the stream' }],
    ];
  });
}

/**
 * Returns a difference, by name, for each durable consumer that has passed its backlog without delivering it. A client that
 * creates a consumer before the server has restored it makes it start from its deliver policy. Its delivery count then starts
 * at zero, or on a 2.10 cluster at the saved count.
 *
 * @param liveFirstSeq The first sequence of the restored stream.
 */
export function findSkippingConsumers(
  { summary, config: stream }: Pick<PlannedUpload, 'summary' | 'config'>,
  consumers: readonly ConsumerInfo[],
  liveFirstSeq: bigint,
): [string, Difference][] {
  const { firstSeq, lastSeq, messages } = summary;
  const positions = new Map(consumers.map(({ name, position }) => [name, position.delivered]));
  const hasLimits = limitFields.some((field) => limitOf(stream, field) !== Infinity);
  const canHaveGaps =
    limitOf(stream, 'max_msgs_per_subject') !== Infinity ||
    Boolean(stream.mirror ?? (stream['allow_rollup_hdrs'] || stream['allow_msg_ttl']));
  return summary.consumers.flatMap(
    ({ name, config, position: { delivered: saved, ackFloor } }): [string, Difference][] => {
      const { consumer: count = 0n, stream: seq = 0n } = positions.get(name) ?? {};
      if (count === 0n || seq <= saved.stream || hasResettablePolicy(config) || !isUsersDurableConsumer(config))
        return [];
      // A server restarts the count itself if the ack floor is before the first message, and so does a follower.
      const keepsCount = ackFloor.stream >= firstSeq - 1n && !isUsersFollowerConsumer(config);
      const hasLostCount = keepsCount && count < saved.consumer && saved.stream < lastSeq;
      const hadBacklog =
        filterSubjectsOf(config).length === 0 && messages > Math.max(0, Number(saved.stream - firstSeq) + 1);
      // The other limits remove the oldest messages first.
      const keepsBacklog =
        !canHaveGaps && (!hasLimits || liveFirstSeq <= firstSeq || liveFirstSeq <= saved.stream + 1n);
      const hasOnlyNewMessages = count - (keepsCount ? ackFloor.consumer : 0n) <= seq - lastSeq;
      return hasLostCount || (hadBacklog && keepsBacklog && hasOnlyNewMessages)
        ? [[name, describeSkip(name, saved.stream)]]
        : [];
    },
  );
}

export function describeSkip(consumer: string, savedSeq: bigint): Difference {
  return {
    kind: 'consumer',
    what: `consumer ${consumer}: start`,
    expected: `after sequence ${savedSeq}`,
    actual: 'the end of the stream',
  };
}

/** Returns the durable consumers to which the restore has given another start or storage. */
export function findChangedConsumers(
  { source, rewritten, conversion }: PlannedUpload,
  consumers: readonly ConsumerInfo[],
): ChangedConsumer[] {
  const candidates = [...source.missingConsumers, ...((rewritten ?? conversion)?.original.consumers ?? [])];
  const savedConfigs = new Map(candidates.map(({ name, config }) => [name, config]));
  for (const config of rewritten?.changes.consumers ?? []) savedConfigs.set(config.durable_name ?? '', config);
  return consumers.flatMap(({ name, config }) => {
    const saved = savedConfigs.get(name);
    if (saved === undefined || !isUsersDurableConsumer(saved)) return [];
    if (saved['mem_storage'] === true && config['mem_storage'] !== true) return { name, change: 'mem_storage false' };
    return describeStart(saved) === describeStart(config) ? [] : { name, change: describeStart(config) };
  });
}

function describeStart(config: ConsumerConfig): string {
  const policy = textOf(config['deliver_policy'] ?? 'all');
  return policy === 'by_start_sequence'
    ? `opt_start_seq ${configuredStartSequence(config)}`
    : `deliver_policy ${policy}`;
}

function compareConsumerPosition(
  saved: ConsumerSnapshot,
  live: ConsumerInfo | undefined,
  firstSeq: bigint,
): Difference[] {
  if (live === undefined) return diffValues('missingConsumer', `consumer ${saved.name}`, 'present', 'missing');
  if (wasMovedToFirstMessage(saved, live, firstSeq)) return [];
  // Treat all positions before the first message as equal, because a server may report any of them (seen for unused
  // consumers with three replicas).
  const normalize = ({ consumer, stream }: SequencePair) => `${consumer} ${stream < firstSeq ? firstSeq - 1n : stream}`;
  const compare = (what: string, expected: SequencePair, actual: SequencePair) =>
    normalize(expected) === normalize(actual)
      ? []
      : diffValues(
          'consumer',
          `consumer ${saved.name}: ${what}`,
          formatSequencePair(expected),
          formatSequencePair(actual),
        );
  return [
    ...compare('ack floor', saved.position.ackFloor, live.position.ackFloor),
    ...compare('delivered', saved.position.delivered, live.position.delivered),
    ...diffValues(
      'consumer',
      `consumer ${saved.name}: ack pending`,
      saved.position.ackPending,
      live.position.ackPending,
    ),
  ];
}

/** Explains why a restored consumer may no longer exist. Returns undefined if it must exist. */
function explainRemoval(config: ConsumerSnapshot['config'], ageMs: number): string | undefined {
  if (inactiveThresholdMsOf(config) <= ageMs)
    return 'the server deletes a consumer that has no client after its inactive_threshold';
  const isOrdered = config.durable_name === undefined && config['ack_policy'] === 'none';
  return isOrdered ? 'a connected client replaces its ordered consumer' : undefined;
}

/** A follower that connects to a user's consumer resets it to its ack floor, and never to an earlier sequence. */
function mayBeResetByFollower(config: ConsumerConfig, saved: ConsumerPosition, delivered: SequencePair): boolean {
  // A client that creates the consumer first can start it at the end of the stream.
  const mayHaveSkipped =
    !hasResettablePolicy(config) && delivered.consumer === 0n && delivered.stream > saved.delivered.stream;
  return isUsersFollowerConsumer(config) && delivered.stream >= saved.ackFloor.stream && !mayHaveSkipped;
}

/** Explains why a consumer's position differs from the backup. Returns undefined if there is no explanation. */
function explainPositionChange(
  { config, position: saved }: ConsumerSnapshot,
  { config: liveConfig, position: live }: ConsumerSnapshot,
  firstSeq: bigint,
  archive: ArchiveSummary,
): string | undefined {
  // A standalone server resets a sourcing consumer to its ack floor when it loads the consumer (2.14+).
  if (isSourcingConsumer(config) && live.delivered.consumer === 0n && live.delivered.stream <= saved.delivered.stream)
    return 'the server resets its own sourcing consumers';
  // A follower restarts the delivery count when it connects.
  const isFollowed = isSourcingConsumer(config)
    ? !isAwaitingFollower(liveConfig)
    : mayBeResetByFollower(config, saved, live.delivered);
  // So does a V2 restore if the ack floor is before the first message, because the server discards that state as outdated.
  const keepsCount = archive.format !== 'v2' || saved.ackFloor.stream >= archive.firstSeq - 1n;
  if (isFollowed || live.delivered.consumer > (keepsCount ? saved.delivered.consumer : 0n))
    return consumerActivity.used;
  // A V2 archive records a position beyond the end of the stream as its last sequence. The server then starts an unused
  // consumer from its configuration again (measured on 2.15.2).
  const isUnused = saved.delivered.consumer === 0n && live.delivered.consumer === 0n;
  const isAtStart = live.delivered.stream === configuredStartSequence(config) - 1n;
  if (isUnused && isAtStart && live.delivered.stream > archive.lastSeq)
    return 'its configured start is after the last message';
  // Server 2.9.10 positions a consumer at the end of the stream if the configured start is beyond it.
  if (isUnused && isAtStart && live.delivered.stream > saved.delivered.stream)
    return 'it was unused, so the server moved it forward to its configured start';
  // Measured on 2.15.2: the messages above the ack floor are redelivered.
  const isReset = live.delivered.consumer === 0n && live.delivered.stream < firstSeq;
  if (isReset && saved.ackFloor.stream < firstSeq - 1n) {
    return 'its ack floor was before the first message, so the server restarted it from that message';
  }
  // Server 2.15.2 does this when it loads a consumer of 2.9.10 whose ack floor was never set.
  const isFloorRaised = isSamePair(live.ackFloor, { ...saved.ackFloor, stream: saved.delivered.stream });
  if (isFloorRaised && isSamePair(live.delivered, saved.delivered) && saved.ackPending + live.ackPending === 0)
    return 'it has no pending messages, so the server moved its ack floor to its position';
  const isSameDelivered = live.delivered.consumer === saved.delivered.consumer;
  const hasMorePending = live.ackFloor.consumer < saved.ackFloor.consumer || live.ackPending > saved.ackPending;
  if (!isSameDelivered || hasMorePending) return undefined;
  // Servers also save pending acknowledgments for messages that no longer exist.
  return live.ackPending < saved.ackPending ? 'its pending messages were acknowledged or no longer exist' : undefined;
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
  if (live === undefined) return diffValues('missingConsumer', `consumer ${saved.name}`, 'present', 'missing');
  const { delivered } = live.position;
  if (workQueue || delivered.consumer > 0n) return [];
  // All positions before the first message are equivalent.
  const normalize = (seq: bigint) => String(seq < firstSeq ? firstSeq - 1n : seq);
  // A consumer that never received a message may have advanced past messages that its filter excludes, or may
  // wait for a later sequence. It misses nothing if it resumes at its configured start.
  const beforeStart = configuredStartSequence(saved.config) - 1n;
  const { consumer: deliveredCount, stream: deliveredStreamSeq } = saved.position.delivered;
  const isUnusedWithStart = deliveredCount === 0n && saved.config['deliver_policy'] === 'by_start_sequence';
  if (deliveredCount === 0n && normalize(delivered.stream) === normalize(deliveredStreamSeq)) return [];
  if (isUnusedWithStart && normalize(delivered.stream) === normalize(beforeStart)) return [];
  return diffValues(
    'consumer',
    `consumer ${saved.name}: goes on after`,
    normalize(resumeAfterSequence(saved)),
    normalize(delivered.stream),
  );
}

function isSamePair(a: SequencePair, b: SequencePair): boolean {
  return a.consumer === b.consumer && a.stream === b.stream;
}

function formatSequencePair(position: SequencePair): string {
  return `consumer sequence ${position.consumer}, stream sequence ${position.stream}`;
}
