import { inParallel } from '../../src/engine/util/async/inParallel';
import type { PlainClient } from './plainClient';

/** Maximum width of a stream whose sequences are each requested. */
const maxPolledSequences = 20_000;

/** A message as the server stores it. The headers and body are Base64-encoded. */
export interface ObservedMessage {
  seq: number;
  subject: string;
  time: string;
  hdrs?: string;
  data?: string;
}

interface SequencePair {
  consumer_seq: number;
  stream_seq: number;
}

export interface ObservedConsumer {
  name: string;
  config: Record<string, unknown>;
  delivered: SequencePair;
  ack_floor: SequencePair;
  num_ack_pending: number;
  num_redelivered: number;
  num_pending: number;
}

/** The complete client-visible state of a stream, read message by message. */
export interface ObservedStream {
  config: Record<string, unknown>;
  firstSeq: number;
  lastSeq: number;
  messages: ReadonlyMap<number, ObservedMessage>;
  consumers: ReadonlyMap<string, ObservedConsumer>;
  /** The server's message count. Present only if it differs from the number of messages that the server returns. */
  miscount?: number;
  /** Time at which the state was read, in Unix milliseconds. */
  at: number;
}

interface StreamInfoReply {
  config: Record<string, unknown>;
  state: { messages: number; first_seq: number; last_seq: number };
}

/** Reads the complete state of a stream. Returns undefined if the stream does not exist. */
export async function readObservedStream(client: PlainClient, stream: string): Promise<ObservedStream | undefined> {
  const found = await client.sendRequest<StreamInfoReply>(`STREAM.INFO.${stream}`);
  if (found.error !== undefined) return undefined;
  const { config, state } = found;
  const messages = state.messages === 0 ? [] : await readMessages(client, stream, state.first_seq, state.last_seq);
  const { consumers } = await client.requestOrThrow<{ consumers: ObservedConsumer[] | null }>(
    `CONSUMER.LIST.${stream}`,
  );
  return {
    config: withoutServerMetadata(config),
    // An empty stream may report either the next sequence or no sequence as its first.
    firstSeq: messages[0]?.seq ?? state.last_seq + 1,
    lastSeq: state.last_seq,
    messages: new Map(messages.map((message) => [message.seq, message])),
    consumers: new Map((consumers ?? []).map((each) => [each.name, toObservedConsumer(each)])),
    ...(messages.length !== state.messages && { miscount: state.messages }),
    at: Date.now(),
  };
}

/** Reads the messages of a stream with long gaps. Each batch starts after the last message of the previous one. */
async function walkMessages(client: PlainClient, stream: string, first: number): Promise<ObservedMessage[]> {
  const found = new Map<number, ObservedMessage>();
  const readNext = async (seq: number) =>
    (await client.sendRequest<{ message?: ObservedMessage }>(`STREAM.MSG.GET.${stream}`, { seq, next_by_subj: '>' }))
      .message;
  for (let next: number | undefined = first; next !== undefined;) {
    const from: number = next;
    const batch = await Promise.all(Array.from({ length: 64 }, (_, index) => readNext(from + index)));
    for (const message of batch) if (message !== undefined) found.set(message.seq, message);
    const last = batch.at(-1);
    next = last && last.seq + 1;
  }
  return [...found.values()];
}

async function readMessages(
  client: PlainClient,
  stream: string,
  first: number,
  last: number,
): Promise<ObservedMessage[]> {
  if (last - first > maxPolledSequences) return await walkMessages(client, stream, first);
  const sequences = Array.from({ length: last - first + 1 }, (_, index) => first + index);
  const read = await inParallel(sequences, 64, async (seq) => {
    const { message } = await client.sendRequest<{ message?: ObservedMessage }>(`STREAM.MSG.GET.${stream}`, { seq });
    return message === undefined ? [] : [message];
  });
  return read.flat();
}

/**
 * Extracts the comparable state of a consumer. Last-activity times are omitted, because backups do not preserve them.
 */
function toObservedConsumer(info: ObservedConsumer): ObservedConsumer {
  const pickSequences = ({ consumer_seq, stream_seq }: SequencePair) => ({ consumer_seq, stream_seq });
  const { name, config, delivered, ack_floor, num_ack_pending, num_redelivered, num_pending } = info;
  const counts = { num_ack_pending, num_redelivered, num_pending };
  return {
    name,
    config: withoutServerMetadata(config),
    delivered: pickSequences(delivered),
    ack_floor: pickSequences(ack_floor),
    ...counts,
  };
}

/** Removes the metadata in which servers 2.11 and later record their own version and the required version. */
export function withoutServerMetadata({ metadata, ...config }: Record<string, unknown>): Record<string, unknown> {
  const userEntries = Object.entries(metadata ?? {}).filter(([key]) => !key.startsWith('_nats.'));
  return userEntries.length === 0 ? config : { ...config, metadata: Object.fromEntries(userEntries) };
}

/** Returns whether the stream has enough newer messages for a message limit to remove this message. */
export function isOverLimit(
  { seq, subject }: ObservedMessage,
  config: ObservedStream['config'],
  stream: ObservedStream,
): boolean {
  const newer = [...stream.messages.values()].filter((message) => message.seq > seq);
  const isOver = (limit: unknown, count: number) => Number(limit) > 0 && count >= Number(limit);
  const sameSubject = newer.filter((message) => message.subject === subject);
  return isOver(config['max_msgs'], newer.length) || isOver(config['max_msgs_per_subject'], sameSubject.length);
}

/**
 * Returns whether `max_age` or a message's own TTL could have removed the message before the restored stream was read.
 */
export function mayHaveExpired({ time, hdrs = '' }: ObservedMessage, { config, at }: ObservedStream): boolean {
  const age = Number(config['max_age'] ?? 0) / 1e6;
  const ttl = /Nats-TTL: (\d+)s/.exec(Buffer.from(hdrs, 'base64').toString())?.[1];
  const lifetimeMs = Math.min(age > 0 ? age : Infinity, ttl === undefined ? Infinity : Number(ttl) * 1000);
  return Date.parse(time) + lifetimeMs <= at;
}
