import type { ArchiveSummary, BucketEntries, ConsumerInfo, JsonObject, SequenceOutline, StreamInfo } from '../model';
import { listOf, numberOf, objectOf, textOf } from '../nats/api/replies';
import type { HeldMessages, MessageRange } from '../results/recoveryResults';
import { maxBigint, minBigint } from '../util/bigintBounds';
import { integerOrZero } from '../util/json/isInteger';

/** The state of a stream at one moment, reduced to what is needed to detect a reset. */
export interface StreamSample extends MessageRange {
  /** Last sequence as the server reported it. `lastSeq` is later if the archive or its index ends later. */
  serverLastSeq: string;
  /** Creation time of the stream (RFC 3339). Absent in the records of release 0.2.0 and after a restore. */
  created?: string;
  isMirror: boolean;
  isInMemory: boolean;
  bytes: number;
  /** Number of distinct subjects. 0 if it is unknown. */
  subjects: number;
  /** Number of messages that have no time to live of their own. 0 if it is unknown. */
  withoutTtl: number;
  /** The stored form, which includes the configuration fields listed in {@link configFields}. */
  config: JsonObject;
  /** The messages that were read from the server to compare this state with earlier ones. They are never stored. */
  messageTimes?: MessageTimes | undefined;
  /** Whether an unchecked rewind is too unlikely to report, so that the earlier backup is only kept. It is never stored. */
  needsPrecaution?: boolean | undefined;
  /** The message that a later state must still have. Default: the one at the last sequence. It is never stored. */
  lastMessage?: KnownMessage | undefined;
}

/** Times of messages (RFC 3339), by sequence. A time is undefined if it is unknown and that leaves a doubt, as after a failed request. */
export type MessageTimes = ReadonlyMap<string, string | undefined>;

export interface KnownMessage {
  seq: string;
  /** Time of the message (RFC 3339). */
  time: string;
  /** Whether `time` is only an upper bound. */
  mayBeEarlier?: boolean;
}

/** The keys or objects of a bucket that are not deleted. See {@link BucketEntries}. */
export interface RecordedEntries {
  count: number;
  fingerprints: number[];
  /** Infinity if there is a fingerprint for every entry. */
  limit: number;
}

/** The progress of a consumer of a work queue or an interest stream. */
export interface RecordedConsumer {
  /** Number of deliveries, including repeated ones. */
  deliveries: number;
  ackPending: number;
  /** Stream sequence of its ack floor. */
  ackFloor: number;
  /** Last delivered stream sequence. Undefined if the consumer has a filter, so that it does not need every message. */
  unfilteredSeq: number | undefined;
  /** Creation time in milliseconds since 1970. 0 if it is unknown. */
  created: number;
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
  return {
    ...fields,
    ...(config['discard'] === 'new' && { discard: 'new' }),
    ...(config['mirror'] ? { is_mirror: true } : {}),
  };
}

/**
 * Encodes the state of an archived stream for storage. Also records the archive's last sequence if it is later than the
 * one that the server announced.
 *
 * @param listed The consumers as the server listed them, which shows their creation times.
 */
export function encodeArchiveSample(
  config: JsonObject,
  state: JsonObject,
  archive: Pick<ArchiveSummary, 'messages' | 'lastSeq' | 'expiring' | 'entries' | 'consumers' | 'outline'>,
  listed: readonly Pick<ConsumerInfo, 'name' | 'created'>[] = [],
): JsonObject {
  const { messages, lastSeq, expiring = 0, entries, consumers, outline } = archive;
  const hasLaterMessages = lastSeq > integerOrZero(state['last_seq']);
  return {
    ...encodeSample(config, state),
    ...(hasLaterMessages && { archive_last_seq: lastSeq }),
    ...(config['allow_msg_ttl'] === true && { without_ttl: Math.max(0, messages - expiring) }),
    ...(entries && { entries: encodeEntries(entries) }),
    ...encodeOutline(config, state, outline, lastSeq),
    ...(!hasLimitsRetention({ config }) && { consumers: encodeConsumers(consumers, listed) }),
  };
}

/** Omits the outline of a stream that has no gaps. If its gaps are routine, records only that its last sequence is not one. */
function encodeOutline(
  config: JsonObject,
  state: JsonObject,
  outline: SequenceOutline | undefined,
  lastSeq: bigint,
): JsonObject {
  if (outline === undefined) return {};
  const [beforeFirst = 0] = outline.findLast(([, messages]) => messages === 0) ?? [];
  const messages = outline.at(-1)?.[1];
  if (messages === 0 || messages === Number(lastSeq) - beforeFirst) return {};
  if (!hasRoutineGaps({ config })) return { outline: outline.map((point) => point.join(':')).join(' ') };
  const announced = Number(integerOrZero(state['last_seq']));
  const isStored = countMessagesUpTo(outline, announced).min > countMessagesUpTo(outline, announced - 1).max;
  return isStored ? { has_last_message: true } : {};
}

/** Returns undefined for a live state, and for a backup that has no outline. */
export function decodeOutline({ config }: StreamSample): SequenceOutline | undefined {
  if (config['outline'] === undefined) return undefined;
  return [...textOf(config['outline']).matchAll(/(\d{1,16}):(\d{1,16})/g)].map(([, seq, count]) => [
    Number(seq),
    Number(count),
  ]);
}

/** The limits between which an unknown number lies. */
export interface Bounds {
  min: number;
  max: number;
}

/** Returns how many messages a state can have from the sequence `first` to `last`. */
export function countMessagesBetween(sample: StreamSample, first: string, last: string): Bounds {
  const from = maxBigint(BigInt(first), BigInt(sample.firstSeq));
  const to = minBigint(BigInt(last), BigInt(sample.lastSeq));
  const sequences = Math.max(0, Number(to - from + 1n));
  const outline = decodeOutline(sample) ?? [];
  const before = countMessagesUpTo(outline, Number(from) - 1);
  const through = countMessagesUpTo(outline, Number(to));
  const max = Math.max(0, Math.min(sample.messages, sequences, through.max - before.min));
  return { min: Math.min(max, Math.max(0, sequences - countGaps(sample), through.min - before.max)), max };
}

function countMessagesUpTo(outline: SequenceOutline, seq: number): Bounds {
  const previous = outline.findLast(([each]) => each <= seq);
  if (previous === undefined) return { min: 0, max: Infinity };
  const [previousSeq, atLeast] = previous;
  const [nextSeq, atMost] = outline.find(([each]) => each > seq) ?? [Infinity, atLeast];
  return { min: Math.max(atLeast, atMost - (nextSeq - seq)), max: Math.min(atMost, atLeast + (seq - previousSeq)) };
}

function encodeEntries({ count, sample, limit }: BucketEntries): JsonObject {
  const fingerprints = Buffer.alloc(2 * sample.length);
  for (const [at, [fingerprint]] of sample.entries()) fingerprints.writeUint16BE(fingerprint, 2 * at);
  return { count, fingerprints: fingerprints.toString('base64'), ...(limit !== undefined && { limit }) };
}

/** Returns the entries of a bucket, or undefined if the state has no count. Only the verification of an archive counts them. */
export function decodeEntries({ config }: StreamSample): RecordedEntries | undefined {
  const { count, fingerprints, limit } = objectOf(config['entries']);
  if (typeof count !== 'number') return undefined;
  const bytes = Buffer.from(textOf(fingerprints), 'base64');
  return {
    count,
    fingerprints: Array.from({ length: bytes.length >>> 1 }, (_, at) => bytes.readUint16BE(2 * at)),
    limit: typeof limit === 'number' ? limit : Infinity,
  };
}

/** Encodes each consumer as one string, because a manifest can have only a limited number of values. */
function encodeConsumers(
  consumers: ArchiveSummary['consumers'],
  listed: readonly Pick<ConsumerInfo, 'name' | 'created'>[],
): string[] {
  const creationTimes = new Map(listed.map(({ name, created }) => [name, Date.parse(created)]));
  return consumers.map(({ name, config, position: { delivered, ackPending, ackFloor } }) => {
    const isFiltered = [config['filter_subject'], ...listOf(config['filter_subjects'])].some(
      (each) => each && each !== '>',
    );
    const created = creationTimes.get(name) ?? 0;
    return [delivered.consumer, ackPending, ackFloor.stream, isFiltered ? -1 : delivered.stream, created, name].join(
      ' ',
    );
  });
}

/** Returns the consumers of a work queue or an interest stream by name, or undefined if the state does not record them. */
export function decodeConsumers({ config }: StreamSample): Map<string, RecordedConsumer> | undefined {
  if (config['consumers'] === undefined) return undefined;
  return new Map(
    listOf(config['consumers']).map((text) => {
      const fields = textOf(text).split(' ');
      const [deliveries = 0, ackPending = 0, ackFloor = 0, seq = -1, created = 0] = fields.map(
        (field) => Number(field) || 0,
      );
      return [
        fields.slice(5).join(' '),
        { deliveries, ackPending, ackFloor, unfilteredSeq: seq < 0 ? undefined : seq, created },
      ];
    }),
  );
}

/** Returns whether a backup read a leader that seemed to lack messages, so that it does not replace the earlier backups. */
export function hasShortLeader(sample: StreamSample | undefined): boolean {
  return sample?.config['short_leader'] === true;
}

export function hasLimitsRetention({ config }: Pick<StreamSample, 'config'>): boolean {
  return (textOf(config['retention']) || 'limits') === 'limits';
}

/** Returns whether acknowledgments or newer messages remove messages from the middle of a stream. */
export function hasRoutineGaps(sample: Pick<StreamSample, 'config'>): boolean {
  return !hasLimitsRetention(sample) || overwritesMessages(sample);
}

export function overwritesMessages({ config }: Pick<StreamSample, 'config'>): boolean {
  return config['allow_rollup_hdrs'] === true || numberOf(config['max_msgs_per_subject']) > 0;
}

/** Returns the number of sequences from the first one of `newer` to the last one of `older`. */
export function countSharedSequences(older: MessageRange, newer: MessageRange): number {
  return newer.messages === 0 ? 0 : Math.max(0, Number(BigInt(older.lastSeq) - BigInt(newer.firstSeq) + 1n));
}

/** Returns the number of sequences that a stream has assigned between two states. */
export function countNewSequences(older: MessageRange, newer: MessageRange): number {
  return Math.max(0, Number(BigInt(newer.lastSeq) - BigInt(older.lastSeq)));
}

/** Returns the number of sequences by which the start of a stream has advanced between two states. */
export function countTrimmedSequences(older: MessageRange, newer: MessageRange): number {
  return Math.max(0, Number(BigInt(newer.firstSeq) - BigInt(older.firstSeq)));
}

/** Returns the number of sequences without a message, from the first message on. */
export function countGaps(range: MessageRange): number {
  return Math.max(0, countSharedSequences(range, range) - range.messages);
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
  { messages, expiring = 0, entries, outline, lastSeq }: ArchiveSummary,
  previous: JsonObject = {},
): JsonObject {
  const olderCount = numberOf(state['messages']) - messages;
  const olderWithoutTtl = previous['allow_msg_ttl'] === true ? numberOf(previous['without_ttl']) : olderCount;
  return {
    ...encodeSample(config, state),
    ...(config['allow_msg_ttl'] === true && {
      without_ttl: Math.min(olderCount, olderWithoutTtl) + messages - expiring,
    }),
    ...(entries && { entries: encodeEntries(entries) }),
    ...encodeOutline(config, state, outline, lastSeq),
  };
}

/** Encodes a live stream's state and configuration for storage. */
export function encodeLiveSample(info: StreamInfo): JsonObject {
  const { messages, bytes, firstSeq, firstTime, lastSeq, lastTime, subjectCount = 0 } = info.state;
  const range = { first_seq: firstSeq, first_ts: firstTime, last_seq: lastSeq, last_ts: lastTime };
  const state = { messages, bytes, ...range, num_subjects: subjectCount };
  return { ...encodeSample(info.config, state), ...encodeCreation(info) };
}

/** Encodes the fields that distinguish a stream from one that was restored from its backup. */
export function encodeCreation({ created, cluster }: StreamInfo): JsonObject {
  return { created, ...(cluster?.group && { raft_group: cluster.group }) };
}

export function raftGroupOf(sample: StreamSample | undefined): string | undefined {
  return textOf(sample?.config['raft_group']) || undefined;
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
  const announcedFirstSeq = integerOrZero(stored['first_seq']);
  const announcedLastSeq = integerOrZero(stored['last_seq']);
  const firstSeq = maxBigint(announcedFirstSeq, BigInt(archived?.firstSeq ?? 0));
  const lastSeq = maxBigint(announcedLastSeq, BigInt(archived?.lastSeq ?? integerOrZero(stored['archive_last_seq'])));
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
