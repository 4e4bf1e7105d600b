import { isDeepStrictEqual } from 'node:util';
import { findUnsettledSequences, type Ledger } from './ledger';
import { mayHaveExpired, type ObservedConsumer, type ObservedMessage, type ObservedStream } from './observedStream';
import type { StreamBackupStates } from './streamBackupStates';

/** A consumer before the backup and after the restore, in comparable form. */
export interface ConsumerPair {
  saved: ObservedConsumer;
  found: ObservedConsumer;
}

/** Returns the ways in which the consumers of a restored stream differ from the backed-up ones. */
export function compareConsumers(backedUp: StreamBackupStates, restored: ObservedStream): string[] {
  const names = new Set([...backedUp.before.consumers.keys(), ...restored.consumers.keys()]);
  return [...names].flatMap((name) => compareConsumer(name, backedUp, restored));
}

function compareConsumer(name: string, backedUp: StreamBackupStates, restored: ObservedStream): string[] {
  const { before, after, inUse, ledger } = backedUp;
  const [original, afterBackup, actual] = [before, after, restored].map(({ consumers }) => consumers.get(name));
  if (actual === undefined) return afterBackup === undefined ? [] : [`consumer ${name} is missing`];
  if (original === undefined && !inUse) return [`consumer ${name} did not exist`];
  const pair = pairConsumer(name, backedUp, restored);
  // The consumer was created and deleted during the backup, so the model has not read it.
  if (pair === undefined) return [];
  const configChanges = describeChanges(['config'], pair.saved, pair.found);
  if (original === undefined || !isDeepStrictEqual(original, afterBackup))
    return [...checkMovingPosition(pair, backedUp, restored), ...configChanges];
  if (wasRecreated(original, backedUp))
    return [...checkRecreatedPosition(original, actual, restored, ledger), ...configChanges];
  if (wasRolledBack(original, backedUp))
    return [...checkRolledBackPosition(original, pair, restored, ledger), ...configChanges];
  if (wasResetToFirstMessage(original, actual, restored)) return configChanges;
  return [...checkSavedState(original, pair, backedUp, restored), ...configChanges];
}

/**
 * Returns the first state of a consumer that the model has read, and its restored state, or undefined if one is missing.
 * Both have normalized positions. A recreated consumer gets its original start back, if the restore only replaced that
 * with the position at which the consumer resumes.
 */
export function pairConsumer(
  name: string,
  backedUp: StreamBackupStates,
  restored: ObservedStream,
): ConsumerPair | undefined {
  const original = backedUp.before.consumers.get(name) ?? backedUp.after.consumers.get(name);
  const actual = restored.consumers.get(name);
  if (original === undefined || actual === undefined) return undefined;
  // A server adds the name to the configuration of a consumer that is created through a subject with that name.
  const addedName = actual.config['name'] === name && { name };
  const saved = normalizePositions({ ...original, config: { ...addedName, ...original.config } }, restored);
  const found = normalizePositions(actual, restored, original);
  const { deliver_policy: policy, opt_start_seq: start, ...otherFields } = found.config;
  const startsAtPosition =
    restored.config['retention'] === 'workqueue'
      ? policy === 'all'
      : policy === 'by_start_sequence' && Number(start) <= found.delivered.stream_seq + 1;
  if (!startsAtPosition || !wasRecreated(original, backedUp)) return { saved, found };
  const savedStart = Object.entries(saved.config).filter(([field]) => /^(deliver_policy|opt_start_seq)$/.test(field));
  return { saved, found: { ...found, config: { ...otherFields, ...Object.fromEntries(savedStart) } } };
}

/**
 * Returns whether a consumer is reported as missing from its archive, and a standalone server has a reason to omit it. A
 * snapshot lacks the consumers that are created after it, and a V1 archive lacks those with memory storage. A V2 archive
 * has none at all if one has passed a pending message.
 */
function wasRecreated({ name, config }: ObservedConsumer, backedUp: StreamBackupStates): boolean {
  const { before, after, ledger, result } = backedUp;
  if (!result.missingConsumers.includes(name)) return false;
  if (!before.consumers.has(name)) return true;
  if (result.format === 'v1') return config['mem_storage'] === true;
  return [...before.consumers.values(), ...after.consumers.values()].some((each) => hasPassedPending(each, ledger));
}

/** Returns whether a purge by subject has moved the ack floor of a consumer past an unacknowledged message. */
export function hasPassedPending({ name, ack_floor: floor }: ObservedConsumer, ledger: Ledger): boolean {
  return (
    ledger.purgedBySubject.has(name) && findUnsettledSequences(ledger, name).some((seq) => seq <= floor.stream_seq)
  );
}

/**
 * Returns whether a consumer is reported as saved at its ack floor, and had to be. Without a snapshot, a server reports
 * only the number of pending messages, and not their sequences.
 */
function wasRolledBack(consumer: ObservedConsumer, { isIncremental, result }: StreamBackupStates): boolean {
  const isReported = result.rolledBackConsumers?.includes(consumer.name) === true;
  return isReported && isIncremental && consumer.num_ack_pending + consumer.num_redelivered > 0;
}

/** Checks the positions and counts of a consumer that was idle, and whose complete state is in the archive. */
function checkSavedState(
  original: ObservedConsumer,
  { saved, found }: ConsumerPair,
  { before, ledger, unfiltered }: StreamBackupStates,
  restored: ObservedStream,
): string[] {
  const isFiltered = unfiltered !== undefined;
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
  // Messages can expire between two requests. After startup, a server counts one pending message per subject for a
  // `last_per_subject` consumer, although it delivers more.
  const isPendingCountReliable =
    saved.config['deliver_policy'] !== 'last_per_subject' &&
    ![...before.messages.values()].some((message) => mayHaveExpired(message, restored));
  const fields: (keyof ObservedConsumer)[] = ['delivered', 'ack_floor', 'num_ack_pending'];
  // The redelivery count matters only while messages are awaiting acknowledgment.
  if (expected.num_ack_pending > 0) fields.push('num_redelivered');
  if (isPendingCountReliable) fields.push('num_pending');
  return describeChanges(fields, expected, found);
}

/**
 * Checks a consumer that was created, used or deleted during the backup. Its position must be between its ack floor
 * before the backup and its last delivery after it, and its ack floor must not pass an unacknowledged message.
 */
function checkMovingPosition(
  { saved, found }: ConsumerPair,
  backedUp: StreamBackupStates,
  restored: ObservedStream,
): string[] {
  const { before, after, ledger } = backedUp;
  const afterBackup = after.consumers.get(saved.name);
  const end = { consumer_seq: 0, stream_seq: Math.max(after.lastSeq, saved.delivered.stream_seq) };
  // A purge can move the ack floor of a consumer that is deleted later.
  const isPurged = ledger.purgedBySubject.has(saved.name);
  const deleted = { ...saved, delivered: end, ack_floor: isPurged ? end : saved.ack_floor };
  const latest = normalizePositions(afterBackup ?? deleted, restored);
  const resumeSeq = wasRecreated(saved, backedUp) ? findResumeSequence(saved) : Infinity;
  const minSeq = before.consumers.has(saved.name)
    ? Math.min(resumeSeq, saved.ack_floor.stream_seq, restored.lastSeq)
    : 0;
  const seq = found.delivered.stream_seq;
  if (seq < minSeq || seq > latest.delivered.stream_seq) return describeChanges(['delivered'], saved, found);
  return isAckFloorSafe(latest, found, restored, ledger) ? [] : describeChanges(['ack_floor'], saved, found);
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
  const floor = consumer.ack_floor.stream_seq;
  const delivered = consumer.delivered.stream_seq;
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
 * that its unacknowledged messages are delivered again.
 */
function checkRecreatedPosition(
  original: ObservedConsumer,
  recreated: ObservedConsumer,
  restored: ObservedStream,
  ledger: Ledger,
): string[] {
  const hasNoDeliveries = original.delivered.consumer_seq === 0;
  const isWorkQueue = restored.config['retention'] === 'workqueue';
  if (!isWorkQueue && !hasNoDeliveries && original.ack_floor.stream_seq === 0) {
    const saved = normalizePositions(original, restored);
    return checkUnknownStart({ saved, found: normalizePositions(recreated, restored, original) }, restored, ledger);
  }
  // A work queue keeps only the messages that are still to be processed.
  const processedSeq = isWorkQueue ? 0 : findResumeSequence(original);
  // A position beyond the backup's last message would skip messages that are published after the restore.
  const expected = Math.max(Math.min(processedSeq, restored.lastSeq), restored.firstSeq - 1);
  const actual = Math.max(recreated.delivered.stream_seq, restored.firstSeq - 1);
  const hasNothingPending = original.num_ack_pending + original.num_redelivered === 0;
  const isAtOwnPosition =
    hasNothingPending && !isWorkQueue && actual === Math.min(original.delivered.stream_seq, restored.lastSeq);
  return expected === actual || isAtOwnPosition
    ? []
    : [`consumer ${original.name} was recreated to resume after ${actual}, not ${expected}`];
}

/**
 * Returns the sequence after which a recreated consumer resumes. A purge can move an unused consumer past messages that
 * it keeps. Without a reset, the restore uses the configured start.
 */
function findResumeSequence({ config, delivered, ack_floor: floor }: ObservedConsumer): number {
  if (delivered.consumer_seq > 0) return floor.stream_seq;
  const { deliver_policy: policy, opt_start_seq: configuredStart = Infinity } = config;
  return policy === 'all' ? 0 : Math.min(delivered.stream_seq, Number(configuredStart) - 1);
}

/** Checks that a consumer that was saved at its ack floor delivers every later message. */
function checkRolledBackPosition(
  original: ObservedConsumer,
  pair: ConsumerPair,
  restored: ObservedStream,
  ledger: Ledger,
): string[] {
  if (original.ack_floor.stream_seq === 0) return checkUnknownStart(pair, restored, ledger);
  const expected = pair.saved.ack_floor.stream_seq;
  const actual = Math.max(pair.found.delivered.stream_seq, pair.found.ack_floor.stream_seq);
  return actual === expected ? [] : [`consumer ${original.name} was rolled back to ${actual}, not ${expected}`];
}

/**
 * Checks that a consumer resumes before its first unacknowledged message. Until the first acknowledgment, a server may
 * report 0 as the ack floor instead of the start position.
 */
function checkUnknownStart({ saved, found }: ConsumerPair, restored: ObservedStream, ledger: Ledger): string[] {
  const isSafe = [found.delivered, found.ack_floor].every((position) =>
    isAckFloorSafe(saved, { ...found, ack_floor: position }, restored, ledger),
  );
  return isSafe ? [] : [`consumer ${saved.name} skips messages by resuming after ${found.delivered.stream_seq}`];
}

/**
 * Normalizes a consumer's positions. All positions before the same next matching message are equivalent, and servers
 * may report any of them. Normalization never advances a position past the end of the stream.
 *
 * @param original Consumer whose filter applies, because a restore to an older server can drop the filter.
 */
function normalizePositions(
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

function describeChanges(
  fields: readonly (keyof ObservedConsumer)[],
  expected: ObservedConsumer,
  actual: ObservedConsumer,
): string[] {
  return fields
    .filter((field) => !isDeepStrictEqual(expected[field], actual[field]))
    .map(
      (field) =>
        `consumer ${expected.name}: ${field} is ${JSON.stringify(actual[field])}, was ${JSON.stringify(expected[field])}`,
    );
}
