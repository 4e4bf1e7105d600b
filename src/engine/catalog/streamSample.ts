import type { ArchiveSummary, JsonObject, JsonValue, StreamInfo } from '../model';
import { numberOf, textOf } from '../nats/api/replies';
import type { HeldMessages, MessageRange } from '../results/recoveryResults';

/** The state of a stream at one moment, reduced to what is needed to detect a reset. */
export interface StreamSample extends MessageRange {
  bytes: number;
  /** Number of distinct subjects. 0 if it is unknown. */
  subjects: number;
  /** Number of messages that have no time to live of their own. 0 if it is unknown. */
  withoutTtl: number;
  /** The {@link configFields} of its configuration. */
  config: JsonObject;
}

const stateFields = ['messages', 'bytes', 'first_seq', 'first_ts', 'last_seq', 'last_ts', 'num_subjects'];
const configFields = [
  ...['retention', 'num_replicas', 'max_age', 'max_msgs', 'max_bytes', 'max_msgs_per_subject'],
  ...['allow_rollup_hdrs', 'allow_msg_ttl'],
];

/** Returns the stored form of a sample: the relevant fields under the server's names, without zero values. */
export function encodeSample(config: JsonObject, state: JsonObject): JsonObject {
  const pick = (from: JsonObject, fields: readonly string[]) =>
    fields.flatMap((field) => (from[field] && from[field] !== -1 ? [[field, from[field]] as const] : []));
  return Object.fromEntries([...pick(state, stateFields), ...pick(config, configFields)]);
}

/** Returns the stored form of a sample of an archive, which can end later than the state that the server announced. */
export function encodeArchiveSample(config: JsonObject, state: JsonObject, archive: ArchiveSummary): JsonObject {
  const { messages, lastSeq, expiring = 0 } = archive;
  const hasLaterMessages = lastSeq > sequenceOf(state['last_seq']);
  return {
    ...encodeSample(config, state),
    ...(hasLaterMessages && { archive_last_seq: lastSeq }),
    ...(config['allow_msg_ttl'] === true && { without_ttl: Math.max(0, messages - expiring) }),
  };
}

/** Returns the stored form of a sample of a live stream. */
export function encodeLiveSample({ config, state }: StreamInfo): JsonObject {
  const { messages, bytes, firstSeq, firstTime, lastSeq, lastTime } = state;
  const range = { first_seq: firstSeq, first_ts: firstTime, last_seq: lastSeq, last_ts: lastTime };
  return encodeSample(config, { messages, bytes, ...range });
}

/**
 * Decodes the stored form of a sample.
 *
 * @param archived The contents of the archive, if the sample belongs to a backup. The server announces the state before it
 *   reads the stream, so the archive can start and end later.
 */
export function decodeSample(stored: JsonObject, archived?: HeldMessages & { bytes: number }): StreamSample {
  const [announcedFirstSeq, announcedLastSeq] = [sequenceOf(stored['first_seq']), sequenceOf(stored['last_seq'])];
  const firstSeq = max(announcedFirstSeq, BigInt(archived?.firstSeq ?? 0));
  const lastSeq = max(announcedLastSeq, BigInt(archived?.lastSeq ?? sequenceOf(stored['archive_last_seq'])));
  const hasFirstTime = numberOf(stored['messages']) > 0 && firstSeq === announcedFirstSeq;
  const [firstTime, lastTime] = [textOf(stored['first_ts']), textOf(stored['last_ts'])];
  return {
    messages: archived?.messages ?? numberOf(stored['messages']),
    bytes: archived?.bytes ?? numberOf(stored['bytes']),
    firstSeq: String(firstSeq),
    lastSeq: String(lastSeq),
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

/** Whether a time is real. Servers report an unknown one as the year 1 or 1970. */
export function isKnownTime(time: string | undefined): time is string {
  return time !== undefined && time > '1971';
}

function sequenceOf(value: JsonValue | undefined): bigint {
  return typeof value === 'bigint' || Number.isInteger(value) ? BigInt(value as bigint | number) : 0n;
}

function max(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
