import { isDeepStrictEqual } from 'node:util';
import type { StreamBackupResult, StreamRestoreResult } from '../../src/engine/results/runResults';
import { findUnsettledSequences, type Ledger } from './ledger';
import type { ObservedConsumer, ObservedMessage, ObservedStream } from './observedStream';

/**
 * A stream's backup result, with the stream's state before and after the backup. The backup reflects a moment between
 * the two.
 */
export interface StreamBackupStates {
  before: ObservedStream;
  after: ObservedStream;
  /** Whether clients used the stream during the backup. */
  inUse: boolean;
  result: StreamBackupResult;
  /** The model's record at the end of the backup. Its `configs` are only those that were set during the backup. */
  ledger: Ledger;
  /** Sequences that a 2.9 server did not return, although its files presented them as existing. */
  unrecordedRemovals: readonly number[];
  /**
   * The complete states. Present if these states lack the messages that a restore filter drops. Their consumers still
   * count those messages.
   */
  unfiltered?: StreamBackupStates;
}

/** Returns whether the stream was unchanged during the backup, in which case the backup must match it exactly. */
export function wasIdleDuringBackup({ before, after, inUse }: StreamBackupStates): boolean {
  return !inUse && isDeepStrictEqual({ ...before, at: after.at }, after);
}

/** Checks a backup result against the server's state, and returns the problems. */
export function checkModelBackup(backedUp: StreamBackupStates): string[] {
  const { before, result } = backedUp;
  const { outcome, verified, compared, messages, error } = result;
  if (outcome !== 'backedUp') return [`backup ${outcome}: ${error?.message}`];
  if (!verified) return ['backup not verified'];
  if (!wasIdleDuringBackup(backedUp)) return [];
  const reported = { compared, messages };
  const expectedResult = { compared: 'equal', messages: before.messages.size };
  return isDeepStrictEqual(reported, expectedResult)
    ? []
    : [`backup is ${JSON.stringify(reported)}, and was ${JSON.stringify(expectedResult)}`];
}

/**
 * Returns the ways in which a restored stream differs from the backed-up one: extra, missing or changed data, and
 * changed configuration.
 *
 * @param overrides Configuration fields that the restore was requested to change.
 */
export function findRestoreDifferences(
  backedUp: StreamBackupStates,
  observed: ObservedStream,
  overrides: ObservedStream['config'] = {},
): string[] {
  const { config, differences } = listConfigs(backedUp)
    .map((each) => ({ config: each, differences: compareConfigs({ ...each, ...overrides }, observed.config) }))
    .reduce((closest, each) => (each.differences.length < closest.differences.length ? each : closest));
  // Only the original's max_age can justify a missing message.
  const restored = { ...withoutNewMarkers(observed, backedUp.after.at), config };
  return [
    ...differences,
    ...compareSequences(backedUp, restored),
    ...compareMessages(backedUp, restored),
    ...compareConsumers(backedUp, restored),
  ];
}

/** Returns every configuration that the stream had during the backup. */
export function listConfigs({ before, ledger }: StreamBackupStates): ObservedStream['config'][] {
  return [before.config, ...ledger.configs];
}

function compareConfigs(expected: ObservedStream['config'], actual: ObservedStream['config']): string[] {
  // Server versions differ in which unset fields they report.
  const format = (value: unknown) => {
    const text = JSON.stringify(value ?? false);
    return ['false', '0', '{}', '"none"'].includes(text) ? 'undefined' : text;
  };
  return Object.keys({ ...expected, ...actual })
    .filter((field) => format(actual[field]) !== format(expected[field]))
    .map((field) => `config ${field} is ${format(actual[field])}, was ${format(expected[field])}`);
}

/** Removes the delete markers that the restored stream has added for messages that expired after the backup. */
function withoutNewMarkers(stream: ObservedStream, backupEnd: number): ObservedStream {
  const isNewMarker = ({ time, hdrs = '' }: ObservedMessage) =>
    Date.parse(time) > backupEnd && Buffer.from(hdrs, 'base64').includes('Nats-Marker-Reason: MaxAge');
  const [first] = [...stream.messages.values()].filter(isNewMarker);
  if (first === undefined) return stream;
  const messages = new Map([...stream.messages].filter(([, message]) => !isNewMarker(message)));
  return { ...stream, messages, lastSeq: first.seq - 1 };
}

function compareSequences({ before, after }: StreamBackupStates, restored: ObservedStream): string[] {
  const isBetween = restored.lastSeq >= before.lastSeq && restored.lastSeq <= after.lastSeq;
  return isBetween ? [] : [`last sequence ${restored.lastSeq}, was ${before.lastSeq} to ${after.lastSeq}`];
}

function compareMessages({ before, after }: StreamBackupStates, restored: ObservedStream): string[] {
  const differences: string[] = [];
  for (const [seq, message] of restored.messages) {
    const original = before.messages.get(seq) ?? after.messages.get(seq);
    if (original === undefined) {
      // An unknown message is acceptable only if it was published and removed during the backup.
      if (seq <= before.lastSeq || seq > after.lastSeq) differences.push(`message ${seq} did not exist`);
    } else if (!isDeepStrictEqual(original, message)) {
      differences.push(`message ${seq} is ${describeMessage(message)}, was ${describeMessage(original)}`);
    }
  }
  for (const [seq, message] of before.messages) {
    if (restored.messages.has(seq) || !after.messages.has(seq)) continue;
    if (!mayHaveExpired(message, restored)) differences.push(`message ${seq} is missing: ${describeMessage(message)}`);
  }
  return differences;
}

function compareConsumers(backedUp: StreamBackupStates, restored: ObservedStream): string[] {
  const { before, after, inUse, result, ledger } = backedUp;
  const isFiltered = backedUp.unfiltered !== undefined;
  const names = new Set([...before.consumers.keys(), ...restored.consumers.keys()]);
  // Messages can expire between two requests, which changes the pending counts of consumers.
  const mayHaveExpiredMessages = [...before.messages.values()].some((message) => mayHaveExpired(message, restored));
  return [...names].flatMap((name) => {
    const [original, afterBackup, actual] = [before, after, restored].map(({ consumers }) => consumers.get(name));
    if (actual === undefined) return afterBackup === undefined ? [] : [`consumer ${name} is missing`];
    if (original === undefined) return inUse ? [] : [`consumer ${name} did not exist`];
    if (afterBackup === undefined || !isDeepStrictEqual(original, afterBackup)) return [];
    if (result.missingConsumers.includes(name)) return checkRecreatedPosition(original, actual, restored);
    if (result.rolledBackConsumers?.includes(name)) return checkRolledBackPosition(original, actual, restored);
    if (wasResetToFirstMessage(original, actual, restored)) return [];
    const saved = normalizePositions(original, restored);
    const found = normalizePositions(actual, restored, original);
    const removed = countRemovedDeliveries(original, restored);
    const hasLostPending = removed > 0 && saved.num_ack_pending - found.num_ack_pending <= removed;
    const expected = isFiltered || hasLostPending ? allowRemovedMessages(saved, found, isFiltered) : { ...saved };
    if (!isAckFloorSafe(saved, found, restored, ledger)) expected.ack_floor = saved.ack_floor;
    // Without pending messages, the last delivered message is the true ack floor.
    const isSettled = saved.num_ack_pending + saved.num_redelivered === 0;
    if (isSettled && found.ack_floor.stream_seq === saved.delivered.stream_seq) expected.ack_floor = found.ack_floor;
    // The original server's count can include removed messages, so the true count is always acceptable.
    const undelivered = findMatchingMessages(found, restored).filter(({ seq }) => seq > found.delivered.stream_seq);
    if (found.num_pending === undelivered.length) expected.num_pending = undelivered.length;
    return describeConsumerChanges(expected, found, mayHaveExpiredMessages);
  });
}

/**
 * Returns whether a restored ack floor skips no work that the saved one kept: it passes neither the last delivered
 * message nor an existing message that the model has not acknowledged. Both consumers must be normalized.
 */
export function isAckFloorSafe(
  saved: ObservedConsumer,
  found: ObservedConsumer,
  restored: ObservedStream,
  ledger: Ledger,
): boolean {
  const floor = found.ack_floor.stream_seq;
  const isSkipped = (seq: number) => seq > saved.ack_floor.stream_seq && seq <= floor && restored.messages.has(seq);
  return floor <= saved.delivered.stream_seq && !findUnsettledSequences(ledger, saved.name).some(isSkipped);
}

/** Returns how many of the messages that a consumer may still list as pending no longer exist. */
function countRemovedDeliveries(consumer: ObservedConsumer, stream: ObservedStream): number {
  if (consumer.num_ack_pending === 0) return 0;
  const [floor, delivered] = [consumer.ack_floor.stream_seq, consumer.delivered.stream_seq];
  const existing = [...stream.messages.keys()].filter((seq) => seq > floor && seq <= delivered);
  return delivered - floor - existing.length;
}

/**
 * Returns the expected state of a consumer whose pending messages may have been deleted or filtered out. That can lower
 * its counts and raise its ack floor, but the opposite is a fault, and so is any change to the last delivered message.
 */
function allowRemovedMessages(
  saved: ObservedConsumer,
  actual: ObservedConsumer,
  isFiltered: boolean,
): ObservedConsumer {
  const pickLower = (field: 'num_ack_pending' | 'num_redelivered' | 'num_pending') =>
    Math.min(saved[field], actual[field]);
  const isFloorRaised = actual.ack_floor.stream_seq > saved.ack_floor.stream_seq;
  const mayRaiseFloor = isFiltered || actual.num_ack_pending < saved.num_ack_pending;
  return {
    ...saved,
    ack_floor: isFloorRaised && mayRaiseFloor ? actual.ack_floor : saved.ack_floor,
    num_ack_pending: pickLower('num_ack_pending'),
    num_redelivered: pickLower('num_redelivered'),
    num_pending: isFiltered ? pickLower('num_pending') : saved.num_pending,
  };
}

/**
 * Checks the position of a consumer that the server omitted from its snapshot. The restore recreates such a consumer so
 * that its unacknowledged messages are delivered again. 2.9.10 does not report the start position of a consumer that
 * has acknowledged nothing.
 */
function checkRecreatedPosition(
  original: ObservedConsumer,
  recreated: ObservedConsumer,
  restored: ObservedStream,
): string[] {
  const hasNoDeliveries = original.delivered.consumer_seq === 0;
  const isPositionKnown = hasNoDeliveries || original.ack_floor.stream_seq > 0;
  if (!isPositionKnown || restored.config['retention'] === 'workqueue') return [];
  // A purge can move an unused consumer past messages that it keeps. The restore uses the configured start.
  const { deliver_policy: policy, opt_start_seq: configuredStart = Infinity } = original.config;
  const startSeq = policy === 'all' ? 0 : Math.min(original.delivered.stream_seq, Number(configuredStart) - 1);
  const processedSeq = hasNoDeliveries ? startSeq : original.ack_floor.stream_seq;
  // A position beyond the backup's last message would skip messages that are published after the restore.
  const expected = Math.max(Math.min(processedSeq, restored.lastSeq), restored.firstSeq - 1);
  const actual = Math.max(recreated.delivered.stream_seq, restored.firstSeq - 1);
  return expected === actual
    ? []
    : [`consumer ${original.name} was recreated to resume after ${actual}, not ${expected}`];
}

/** Checks that a consumer that was saved at its ack floor has its configuration, and delivers every later message. */
function checkRolledBackPosition(
  original: ObservedConsumer,
  actual: ObservedConsumer,
  restored: ObservedStream,
): string[] {
  const saved = normalizePositions(original, restored);
  const found = normalizePositions(actual, restored, original);
  // Without an acknowledgment, a server may report 0 as the ack floor instead of the start position.
  const isPositionKnown = original.ack_floor.stream_seq > 0;
  const [expectedSeq, actualSeq] = [saved.ack_floor.stream_seq, found.delivered.stream_seq];
  const isAtFloor = isPositionKnown ? actualSeq === expectedSeq : actualSeq <= saved.delivered.stream_seq;
  return [
    ...(isAtFloor ? [] : [`consumer ${original.name} was rolled back to ${actualSeq}, not ${expectedSeq}`]),
    ...describeConsumerChanges({ ...found, config: original.config }, found, true),
  ];
}

/**
 * Normalizes a consumer's positions. All positions before the same next matching message are equivalent, and servers
 * may report any of them. Normalization never advances a position past the end of the stream.
 *
 * @param original Consumer whose filter applies, because a restore to an older server can drop the filter.
 */
export function normalizePositions(
  consumer: ObservedConsumer,
  stream: ObservedStream,
  original: ObservedConsumer = consumer,
): ObservedConsumer {
  const matching = findMatchingMessages(original, stream);
  const normalize = (pair: ObservedConsumer['delivered']) => {
    const next = matching.find(({ seq }) => seq > pair.stream_seq)?.seq ?? stream.lastSeq + 1;
    return { ...pair, stream_seq: Math.max(pair.stream_seq, next - 1) };
  };
  // The ack floor's consumer sequence is internal to the server. 2.9.10 saves a different value than it reports.
  const ack_floor = { ...normalize(consumer.ack_floor), consumer_seq: 0 };
  return { ...consumer, delivered: normalize(consumer.delivered), ack_floor };
}

export function findMatchingMessages({ config }: ObservedConsumer, { messages }: ObservedStream): ObservedMessage[] {
  const { filter_subject: singleFilter = '', filter_subjects: multipleFilters = [] } = config;
  const filters = [singleFilter, ...(multipleFilters as unknown[])].filter((filter) => filter !== '');
  return [...messages.values()].filter(({ subject }) => filters.length === 0 || filters.includes(subject));
}

/**
 * Returns whether the server reset the consumer. On startup, a server moves a consumer whose ack floor precedes the
 * first message up to that message, and restarts its delivery count.
 */
function wasResetToFirstMessage(original: ObservedConsumer, actual: ObservedConsumer, stream: ObservedStream): boolean {
  const first = { consumer_seq: 0, stream_seq: stream.firstSeq - 1 };
  const reset = normalizePositions({ ...actual, delivered: first, ack_floor: first }, stream);
  return (
    original.ack_floor.stream_seq < stream.firstSeq && isDeepStrictEqual(normalizePositions(actual, stream), reset)
  );
}

function describeConsumerChanges(
  original: ObservedConsumer,
  actual: ObservedConsumer,
  mayHaveExpiredMessages: boolean,
): string[] {
  const fields = ['delivered', 'ack_floor', 'num_ack_pending', 'num_redelivered', 'num_pending', 'config'] as const;
  // After startup, a server counts one pending message per subject for a `last_per_subject` consumer, although it
  // delivers more.
  const hasUnreliablePendingCount = original.config['deliver_policy'] === 'last_per_subject';
  return (
    fields
      .filter((field) => !(hasUnreliablePendingCount || mayHaveExpiredMessages) || field !== 'num_pending')
      // The redelivery count matters only while messages are awaiting acknowledgment.
      .filter((field) => field !== 'num_redelivered' || original.num_ack_pending > 0)
      .filter((field) => !isDeepStrictEqual(original[field], actual[field]))
      .map(
        (field) =>
          `consumer ${original.name}: ${field} is ${JSON.stringify(actual[field])}, was ${JSON.stringify(original[field])}`,
      )
  );
}

function describeMessage({ subject, time, hdrs, data }: ObservedMessage): string {
  const text = hdrs === undefined ? '' : Buffer.from(hdrs, 'base64').toString().trim().replaceAll('\r\n', ' | ');
  return `${subject} of ${time} with ${data?.length ?? 0} characters of data; ${text}`;
}

/**
 * Returns whether `max_age` or a message's own TTL could have removed the message before the restored stream was read.
 */
function mayHaveExpired({ time, hdrs = '' }: ObservedMessage, { config, at }: ObservedStream): boolean {
  const age = Number(config['max_age'] ?? 0) / 1e6;
  const ttl = /Nats-TTL: (\d+)s/.exec(Buffer.from(hdrs, 'base64').toString())?.[1];
  const lifetimeMs = Math.min(age > 0 ? age : Infinity, ttl === undefined ? Infinity : Number(ttl) * 1000);
  return Date.parse(time) + lifetimeMs <= at;
}

/**
 * Checks a restore result against the server's current state, and returns the problems.
 *
 * @param found All observed differences, and the subset that no known limitation explains.
 */
export function checkModelRestore(
  { outcome, compared, error, differences, explained }: StreamRestoreResult,
  found: { all: readonly string[]; unknown: readonly string[] },
): string[] {
  if (outcome !== 'restored') return [`restore ${outcome}: ${error?.message}`];
  if (found.unknown.length > 0 && compared === 'equal' && explained.length === 0)
    return ['restore is reported as equal'];
  // The result compares only statistics and consumers, so a changed configuration does not justify `differs`.
  if (found.all.some((difference) => !difference.startsWith('config ')) || compared === 'equal') return [];
  return [`restore is reported as ${compared}: ${JSON.stringify({ differences, explained })}`];
}
