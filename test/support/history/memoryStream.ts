import { EntryTally } from '../../../src/engine/archive/bytes/entryTally';
import { buildOutline } from '../../../src/engine/archive/bytes/outlineBuilder';
import { encodeArchiveSample, encodeSample } from '../../../src/engine/catalog/streamSample';
import type { JsonObject } from '../../../src/engine/model';
import type { StreamKind } from './historyDriver';

export const configs: Record<StreamKind, JsonObject> = {
  log: { retention: 'limits' },
  outbox: { retention: 'limits' },
  queue: { retention: 'workqueue' },
  interest: { retention: 'interest' },
  bucket: { retention: 'limits', max_msgs_per_subject: 1, allow_rollup_hdrs: true },
  ttl: { retention: 'limits', max_age: 3600e9, max_msgs_per_subject: 1, allow_rollup_hdrs: true },
};

export interface MemoryStream {
  config: JsonObject;
  created: number;
  messages: readonly { seq: number; time: number; key?: string; isMarker?: boolean }[];
  /** The consumer's progress. Default: it is as old as the stream, and has received nothing. */
  consumer?: { created: number; deliveries: number; ackFloor: number };
  lastSeq: number;
  lastTime: number;
}

export function encodeState({ config, messages, lastSeq, lastTime }: MemoryStream): JsonObject {
  const [first] = messages;
  return encodeSample(config, {
    messages: messages.length,
    bytes: 100 * messages.length,
    first_seq: first?.seq ?? (lastSeq === 0 ? 0 : lastSeq + 1),
    first_ts: first && formatTime(first.time),
    last_seq: lastSeq,
    last_ts: lastSeq === 0 ? undefined : formatTime(lastTime),
  });
}

/** Encodes a state with the entries and consumers that only the verification of an archive shows. */
export function encodeArchive(stream: MemoryStream): JsonObject {
  const { config, messages, lastSeq } = stream;
  const tally = config === configs.bucket ? new EntryTally('kv') : undefined;
  for (const { seq, key, isMarker } of messages) {
    if (key === undefined) continue;
    const bytes = Buffer.from(isMarker === true ? `${key}NATS/1.0\r\nKV-Operation: DEL\r\n\r\n` : key);
    tally?.add(seq, bytes, 0, key.length, bytes.length, bytes.length);
  }
  const { created = stream.created, deliveries = 0, ackFloor = 0 } = stream.consumer ?? {};
  const floor = { consumer: BigInt(deliveries), stream: BigInt(ackFloor) };
  const position = { delivered: floor, ackFloor: floor, ackPending: 0, redelivered: 0 };
  const consumers = [{ name: 'worker', config: {}, position, created: formatTime(created) }];
  const archive = {
    messages: messages.length,
    lastSeq: BigInt(lastSeq),
    consumers,
    outline: buildOutline(messages.map(({ seq }) => [seq, seq])),
    ...(tally && { entries: tally.summarize() }),
  };
  return encodeArchiveSample(config, encodeState(stream), archive, consumers);
}

/** Formats a time as the server does, without trailing zeros. */
export function formatTime(time: number): string {
  return new Date(time).toISOString().replace(/(\.000|0{0,2})Z$/, 'Z');
}

/** Returns a stream with the messages of both. The newer ones are renumbered if they reuse a sequence of the backup. */
export function merge(live: MemoryStream, backup: MemoryStream): MemoryStream {
  const known = new Set(backup.messages.map(({ time }) => time));
  const added = live.messages.filter(({ time }) => !known.has(time));
  const shift = Math.max(0, backup.lastSeq + 1 - (added[0]?.seq ?? live.lastSeq + 1));
  const messages = [...backup.messages, ...added.map(({ seq, time }) => ({ seq: seq + shift, time }))];
  return { ...live, messages, lastSeq: live.lastSeq + shift, lastTime: Math.max(live.lastTime, backup.lastTime) };
}
