import type { ArchiveSummary, JsonObject, JsonValue, StreamInfo } from '../model';
import { numberOf, textOf } from '../nats/api/replies';
import type { HeldMessages, MessageRange } from '../results/recoveryResults';
import { maxBigint } from '../util/bigintBounds';

/** The state of a stream at one moment, reduced to what is needed to detect a reset. */
export interface StreamSample extends MessageRange {
  /** Last sequence as the server reported it. `lastSeq` is later if the archive or its index ends later. */
  serverLastSeq: string;
  /** Creation time of the stream (RFC 3339). Absent in the records of release fe4dc63 and after a restore. */
  created?: string;
  isMirror: boolean;
  isInMemory: boolean;
  bytes: number;
  /** Number of distinct subjects. 0 if it is unknown. */
  subjects: number;
  /** Number of messages that have no time to live of their own. 0 if it is unknown. */
  withoutTtl: number;
  /** Stream configuration fields listed in {@link configFields}. */
  config: JsonObject;
}

const stateFields = ['messages', 'bytes', 'first_seq', 'first_ts', 'last_seq', 'last_ts', 'num_subjects'];
const configFields = [
  'retention',
  'storage',
  'num_replicas',
  'max_age',
  'max_msgs',
  'max_bytes',
  'max_msgs_per_subject',
  'allow_rollup_hdrs',
  'allow_msg_ttl',
];

/**
 * Encodes a stream's state and configuration for storage. Keeps only the fields needed to detect a reset, under the
 * server's names, and omits zero and unlimited (-1) values.
 */
export function encodeSample(config: JsonObject, state: JsonObject): JsonObject {
  const pick = (from: JsonObject, fields: readonly string[]) =>
    fields.flatMap((field) => (from[field] && from[field] !== -1 ? [[field, from[field]] as const] : []));
  const fields = Object.fromEntries([...pick(state, stateFields), ...pick(config, configFields)]);
  return config['mirror'] ? { ...fields, is_mirror: true } : fields;
}

/**
 * Encodes the state of an archived stream for storage. Also records the archive's last sequence if it is later than the
 * one that the server announced.
 */
export function encodeArchiveSample(config: JsonObject, state: JsonObject, archive: ArchiveSummary): JsonObject {
  const { messages, lastSeq, expiring = 0 } = archive;
  const hasLaterMessages = lastSeq > sequenceOf(state['last_seq']);
  return {
    ...encodeSample(config, state),
    ...(hasLaterMessages && { archive_last_seq: lastSeq }),
    ...(config['allow_msg_ttl'] === true && { without_ttl: Math.max(0, messages - expiring) }),
  };
}

/**
 * Encodes the state of a stream that was saved as an increment. It is unknown which of the older messages have a time to
 * live, so this assumes that those were removed first. A mistake then reports a reset instead of hiding one.
 *
 * @param previous The stored sample of the restore point that the increment continues.
 */
export function encodeIncrementSample(
  config: JsonObject,
  state: JsonObject,
  { messages, expiring = 0 }: ArchiveSummary,
  previous: JsonObject = {},
): JsonObject {
  const olderCount = numberOf(state['messages']) - messages;
  const olderWithoutTtl = previous['allow_msg_ttl'] === true ? numberOf(previous['without_ttl']) : olderCount;
  return {
    ...encodeSample(config, state),
    ...(config['allow_msg_ttl'] === true && {
      without_ttl: Math.min(olderCount, olderWithoutTtl) + messages - expiring,
    }),
  };
}

/** Encodes a live stream's state and configuration for storage. */
export function encodeLiveSample({ config, state, created }: StreamInfo): JsonObject {
  const { messages, bytes, firstSeq, firstTime, lastSeq, lastTime, subjectCount = 0 } = state;
  const range = { first_seq: firstSeq, first_ts: firstTime, last_seq: lastSeq, last_ts: lastTime };
  return { ...encodeSample(config, { messages, bytes, ...range, num_subjects: subjectCount }), created };
}

export function toLiveSample(info: StreamInfo): StreamSample {
  return decodeSample(encodeLiveSample(info));
}

/**
 * Decodes a stream state that was stored by {@link encodeSample}.
 *
 * @param archived The contents of the archive, if the state belongs to a backup. The server announces the state before
 * it reads the stream, so the archive can start and end later.
 */
export function decodeSample(stored: JsonObject, archived?: HeldMessages & { bytes: number }): StreamSample {
  const announcedFirstSeq = sequenceOf(stored['first_seq']);
  const announcedLastSeq = sequenceOf(stored['last_seq']);
  const firstSeq = maxBigint(announcedFirstSeq, BigInt(archived?.firstSeq ?? 0));
  const lastSeq = maxBigint(announcedLastSeq, BigInt(archived?.lastSeq ?? sequenceOf(stored['archive_last_seq'])));
  const hasFirstTime = numberOf(stored['messages']) > 0 && firstSeq === announcedFirstSeq;
  const firstTime = textOf(stored['first_ts']);
  const lastTime = textOf(stored['last_ts']);
  const created = textOf(stored['created']);
  return {
    messages: archived?.messages ?? numberOf(stored['messages']),
    bytes: archived?.bytes ?? numberOf(stored['bytes']),
    firstSeq: String(firstSeq),
    lastSeq: String(lastSeq),
    // The stored state is empty if an old set's `backup.json` is damaged.
    serverLastSeq: String(Object.keys(stored).length === 0 ? lastSeq : announcedLastSeq),
    ...(isKnownTime(created) && { created }),
    isMirror: stored['is_mirror'] === true,
    isInMemory: stored['storage'] === 'memory',
    ...(hasFirstTime && isKnownTime(firstTime) && { firstTime }),
    ...(isKnownTime(lastTime) && {
      lastTime,
      ...(announcedLastSeq < lastSeq && { lastTimeSeq: String(announcedLastSeq) }),
    }),
    subjects: numberOf(stored['num_subjects']),
    withoutTtl: numberOf(stored['without_ttl']),
    config: stored,
  };
}

/** Returns whether a timestamp is set. Servers report an unknown time as the year 1 or 1970. */
export function isKnownTime(time: string | undefined): time is string {
  return time !== undefined && time > '1971';
}

function sequenceOf(value: JsonValue | undefined): bigint {
  return typeof value === 'bigint' || Number.isInteger(value) ? BigInt(value as bigint | number) : 0n;
}
