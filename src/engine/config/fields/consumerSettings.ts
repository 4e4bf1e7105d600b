import type { ConsumerConfig, ConsumerSnapshot, JsonObject, SequencePair } from '../../model';
import { maxBigint, minBigint } from '../../util/bigintBounds';
import { hasInactiveDeliverSubject } from '../../util/inactiveDeliverSubject';
import { isServerVersionAtLeast } from '../../util/serverVersion';
import { isSourcingConsumer } from '../names/serverOwned';
import { unsetTemporaryReplicas } from './explicitReplicas';
import { withoutMark } from './marks';

/** The threshold of an ephemeral consumer that specifies none, in milliseconds. */
const defaultThresholdMs = 5000;

/** Returns the time in milliseconds after which a server deletes a consumer that has no client, or `Infinity`. */
export function inactiveThresholdMsOf(config: ConsumerConfig): number {
  const thresholdNs = Number(config['inactive_threshold'] ?? 0);
  if (thresholdNs > 0) return thresholdNs / 1e6;
  return config.durable_name === undefined ? defaultThresholdMs : Infinity;
}

/** Returns the fields that keep a server from deleting a consumer for a year, or undefined if it never would. */
export function suspendExpiry(config: ConsumerConfig): ConsumerConfig | undefined {
  return inactiveThresholdMsOf(config) === Infinity ? undefined : { inactive_threshold: 365n * 86_400_000_000_000n };
}

/** Returns the start sequence of a consumer configuration, or 1 if it has none. */
export function configuredStartSequence({ deliver_policy: policy, opt_start_seq: start }: ConsumerConfig): bigint {
  const hasStartSequence = policy === 'by_start_sequence' && (typeof start === 'number' || typeof start === 'bigint');
  return hasStartSequence ? BigInt(start) : 1n;
}

/** Returns a consumer's filter subjects. An empty array means all subjects of the stream. */
export function filterSubjectsOf({ filter_subject: single, filter_subjects: list }: JsonObject): string[] {
  const filters = Array.isArray(list) ? list.filter((filter) => typeof filter === 'string') : [];
  return filters.length === 0 && typeof single === 'string' && single !== '' ? [single] : filters;
}

/** Returns a consumer's filter subjects, or the full wildcard if it has none. */
export function effectiveFiltersOf(consumer: JsonObject): string[] {
  const filters = filterSubjectsOf(consumer);
  return filters.length === 0 ? ['>'] : filters;
}

/**
 * Returns the sequence after which a consumer resumes if only its position is known. Unacknowledged messages above it are redelivered.
 * nats-server 2.9.10 reports an ack floor of 0 until the first acknowledgment, so the configured start is used then, if
 * it is known.
 */
export function resumeAfterSequence({ config, position }: ConsumerSnapshot): bigint {
  const { delivered, ackFloor } = position;
  const isUnused = delivered.consumer === 0n;
  // An unused consumer with deliver policy `all` starts at the stream's current first message.
  if (isUnused && (config['deliver_policy'] ?? 'all') === 'all') return 0n;
  const beforeStart = configuredStartSequence(config) - 1n;
  const lastProcessedSeq = maxBigint(beforeStart, ackFloor.stream);
  return isUnused || lastProcessedSeq > delivered.stream ? delivered.stream : lastProcessedSeq;
}

/**
 * Returns the sequence from which a consumer must deliver in order to miss nothing. Unlike {@link resumeAfterSequence}, it
 * trusts the position of a consumer that has delivered nothing, because that is also the state after a reset.
 *
 * @param lastSeq The end of the stream or backup. A later position would skip messages that do not exist yet.
 */
export function firstUnacknowledgedSequence(consumer: ConsumerSnapshot, lastSeq: bigint): bigint {
  const { delivered } = consumer.position;
  const processed = delivered.consumer === 0n ? delivered.stream : resumeAfterSequence(consumer);
  const next = minBigint(processed, lastSeq) + 1n;
  const start = configuredStartSequence(consumer.config);
  return maxBigint(next, start);
}

/**
 * Returns the sequences up to which a consumer counts as finished if it is written into an archive from a listing. A listing
 * has only the number of unacknowledged messages, so a consumer with such messages returns to its ack floor.
 *
 * @param lastSeq The end of the archive. A later position would skip messages that do not exist yet.
 */
export function findProcessedSequences(consumer: ConsumerSnapshot, lastSeq: bigint): SequencePair {
  const { delivered, ackFloor, ackPending, redelivered } = consumer.position;
  const isExact = delivered.consumer > 0n ? ackPending + redelivered === 0 : seemsReset(consumer, lastSeq);
  const processed = isExact ? delivered : { ...ackFloor, stream: resumeAfterSequence(consumer) };
  return { ...processed, stream: minBigint(processed.stream, lastSeq) };
}

/** Returns whether a consumer's `opt_start_seq` is beyond the sequence that follows its saved position. */
export function startsAfterPosition({ config, position }: ConsumerSnapshot): boolean {
  return configuredStartSequence(config) > position.delivered.stream + 1n;
}

/** Returns whether a consumer has passed sequences that its stream has yet to assign, without being configured to. */
export function isAheadOfStream({ config, position: { delivered } }: ConsumerSnapshot, lastSeq: bigint): boolean {
  return delivered.stream > lastSeq && delivered.stream >= configuredStartSequence(config);
}

/**
 * The `pause_until` of a consumer that a restore has created but not yet moved. It is far away, so that the consumer delivers
 * nothing if the restore is interrupted, and constant, so that later operations recognize it.
 */
export const holdTime = '2200-01-01T00:00:00Z';

export function isOnHold(config: ConsumerConfig): boolean {
  return config['pause_until'] === holdTime;
}

/**
 * Returns whether a consumer that has delivered nothing is past its start, as after a reset. With a start time that is
 * unknown, and a consumer at the end of a backup may only have been created after its messages were removed.
 */
export function seemsReset(
  { config, position: { delivered } }: Omit<ConsumerSnapshot, 'name'>,
  lastSeq: bigint,
): boolean {
  const isPastStart =
    config['deliver_policy'] !== 'by_start_time' && delivered.stream >= configuredStartSequence(config);
  return delivered.consumer === 0n && isPastStart && delivered.stream < lastSeq;
}

/**
 * The start of the deliver subject with which the consumer of a mirror or sourcing stream is restored. A server restarts the delivery count of
 * such a consumer as it loads it, and before 2.15.3 a follower that is still subscribed discards the messages with lower numbers.
 * Without deliveries, the follower connects again and sets a subject of its own. It may subscribe to this one first, so each
 * consumer needs a different one.
 */
const unusedSubjectPrefix = '$JS.S.unused-';

/** Returns whether this is the restored consumer of a mirror or sourcing stream that has not connected again. */
export function isAwaitingFollower(config: ConsumerConfig): boolean {
  const { deliver_subject: subject } = config;
  return (typeof subject === 'string' && subject.startsWith(unusedSubjectPrefix)) || hasInactiveDeliverSubject(config);
}

/**
 * Returns the fields that a restore must change in a saved consumer, because the server would otherwise reject the
 * entire stream, or a follower would skip messages. None of these changes affects which messages the consumer delivers.
 *
 * @param stream Configuration that the stream is restored with.
 * @returns The new values, or undefined if the consumer needs no change.
 */
export function adaptConsumer(consumer: JsonObject, stream: JsonObject, version: string): ConsumerConfig | undefined {
  // Server 2.11 stores and ignores the other priority fields of a consumer without a policy. Later servers reject them.
  const { priority_policy: policy, priority_groups: groups, priority_timeout: timeout } = consumer;
  const rejectsPriorityFields = (policy ?? 'none') === 'none' && isServerVersionAtLeast(version, 12);
  const own = withoutMark(consumer);
  const changes = {
    // An archive has the temporary values of an unfinished change.
    ...unsetTemporaryReplicas(consumer),
    ...(isSourcingConsumer(consumer) && { deliver_subject: unusedSubjectPrefix + crypto.randomUUID() }),
    ...(hasWrongReplicas(own, stream) && { num_replicas: 0 }),
    ...(rejectsPriorityFields && Array.isArray(groups) && groups.length > 0 && { priority_groups: [] }),
    ...(rejectsPriorityFields && Number(timeout) > 0 && { priority_timeout: 0 }),
  };
  return Object.keys(changes).length === 0 ? undefined : changes;
}

/** Returns whether a server rejects the replica count of a consumer on a stream. */
export function hasWrongReplicas(consumer: JsonObject, stream: JsonObject): boolean {
  const replicas = Number(consumer['num_replicas']);
  const streamReplicas = Number(stream['num_replicas']) || 1;
  const mustMatchStream = stream['retention'] === 'interest' || stream['retention'] === 'workqueue';
  return replicas > streamReplicas || (mustMatchStream && replicas > 0 && replicas < streamReplicas);
}

/** Returns a consumer whose position is not after a sequence. */
export function limitPosition(consumer: ConsumerSnapshot, lastSeq: bigint): ConsumerSnapshot {
  const { position } = consumer;
  const limit = (pair: SequencePair) => ({ ...pair, stream: minBigint(pair.stream, lastSeq) });
  return {
    ...consumer,
    position: { ...position, delivered: limit(position.delivered), ackFloor: limit(position.ackFloor) },
  };
}
