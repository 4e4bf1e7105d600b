import {
  AckPolicy,
  headers,
  NatsError,
  StorageType,
  type ConnectionOptions,
  type JetStreamManager,
  type NatsConnection,
  type StoredMsg,
} from 'nats';
import { waitTimeoutMs } from '../waitTimeout';
import { connectTestClient } from '../servers/testClient';

const noMessageFoundCode = 10037;
/** Maximum number of messages that are requested together. Their replies must fit into the server's `max_pending`. */
const maxConcurrentReads = 16;
/** By default, the client captures two stack traces for each request, which takes longer than the request itself. */
const forManyRequests = { noAsyncTraces: true };

/**
 * Creates and fills sample streams through the client library, covering each kind of data that a backup must preserve.
 */
export async function createSampleStreams(
  url: string,
  credentials: { user?: string; pass?: string } = {},
): Promise<void> {
  const createAll = async (nc: NatsConnection, jsm: JetStreamManager) => {
    await createOrders(nc, jsm);
    await createEvents(nc, jsm);
    await createBucket(nc);
  };
  await withClient(url, createAll, { ...credentials, ...forManyRequests });
}

/**
 * Creates ORDERS with 500 messages, a durable NEW with acknowledged and pending messages, and an unused durable
 * DISPATCH.
 */
async function createOrders(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'], storage: StorageType.File });
  const js = nc.jetstream();
  const ids = Array.from({ length: 500 }, (_, index) => index + 1);
  await Promise.all(ids.map((id) => js.publish(`orders.new.${id % 7}`, `order ${id} ${'x'.repeat(id)}`)));
  await jsm.consumers.add('ORDERS', {
    durable_name: 'NEW',
    ack_policy: AckPolicy.Explicit,
    filter_subject: 'orders.>',
  });
  await jsm.consumers.add('ORDERS', { durable_name: 'DISPATCH', ack_policy: AckPolicy.Explicit, max_deliver: 5 });
  const consumer = await js.consumers.get('ORDERS', 'NEW');
  const batch = await consumer.fetch({ max_messages: 40, expires: waitTimeoutMs });
  for await (const message of batch) {
    // Acknowledge everything up to 20, then every other message, to get an ack floor with gaps above it.
    if (message.seq <= 20 || message.seq % 2 === 0) await message.ackAck();
  }
}

/** Creates EVENTS with headers, empty bodies, message IDs, and deleted messages at the start, middle and end. */
async function createEvents(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: 'EVENTS', subjects: ['events.*'], storage: StorageType.File });
  const js = nc.jetstream();
  for (let id = 1; id <= 60; id += 1) {
    const messageHeaders = headers();
    messageHeaders.set('Trace', `trace-${id}`);
    messageHeaders.append('Tag', 'a');
    messageHeaders.append('Tag', 'b');
    const body = id % 5 === 0 ? '' : `event ${id}`;
    await js.publish(`events.${id % 3}`, body, { headers: messageHeaders, msgID: `id-${id}` });
  }
  for (const seq of [1, 17, 18, 19, 33, 60]) await jsm.streams.deleteMessage('EVENTS', seq);
}

/** Creates a key-value bucket with history, a deleted key and a purged key. */
async function createBucket(nc: NatsConnection): Promise<void> {
  const bucket = await nc.jetstream().views.kv('settings', { history: 3 });
  for (let round = 1; round <= 5; round += 1) {
    for (const key of ['colour', 'size', 'weight']) await bucket.put(key, `${key} ${round}`);
  }
  await bucket.delete('size');
  await bucket.purge('weight');
}

/** A message as a client reads it. */
export interface MessageContents {
  seq: number;
  subject: string;
  time: string;
  headers: string;
  body: string;
}

interface SequencePair {
  consumer: number;
  stream: number;
}

/** The stream contents that a restore must reproduce. */
export interface RestorableStreamState {
  messages: MessageContents[];
  firstSeq: number;
  lastSeq: number;
  consumers: { name: string; ackFloor: SequencePair; delivered: SequencePair; ackPending: number; pending: number }[];
}

/** Reads every message of a stream individually, and the position of each consumer. */
export async function readStream(url: string, stream: string): Promise<RestorableStreamState> {
  const read = async (_: NatsConnection, jsm: JetStreamManager) => {
    const { state } = await jsm.streams.info(stream);
    const messages: MessageContents[] = [];
    for await (const found of readMessages(jsm, stream, Math.max(1, state.first_seq), state.last_seq)) {
      const { seq, subject, timestamp, data, header } = found;
      const text = Buffer.from(data).toString('base64');
      messages.push({
        seq,
        subject,
        time: timestamp,
        headers: header
          .keys()
          .map((key) => `${key}: ${header.values(key).join(', ')}`)
          .join('\n'),
        body: text,
      });
    }
    const consumers = await jsm.consumers.list(stream).next();
    return {
      messages,
      firstSeq: state.first_seq,
      lastSeq: state.last_seq,
      consumers: consumers
        .map((info) => ({
          name: info.name,
          ackFloor: toSequencePair(info.ack_floor),
          delivered: toSequencePair(info.delivered),
          ackPending: info.num_ack_pending,
          pending: info.num_pending,
        }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  };
  return await withClient(url, read, forManyRequests);
}

/** Yields the existing messages in a range of sequences, in order. */
async function* readMessages(
  jsm: JetStreamManager,
  stream: string,
  first: number,
  last: number,
): AsyncGenerator<StoredMsg> {
  for (let start = first; start <= last; start += maxConcurrentReads) {
    const reads = Array.from({ length: Math.min(maxConcurrentReads, last - start + 1) }, (_, offset) =>
      jsm.streams.getMessage(stream, { seq: start + offset }).catch(undefinedIfDeleted),
    );
    yield* (await Promise.all(reads)).filter((message) => message !== undefined);
  }
}

function undefinedIfDeleted(error: unknown): undefined {
  if (error instanceof NatsError && error.api_error?.err_code === noMessageFoundCode) return undefined;
  throw error;
}

export async function deleteStream(url: string, stream: string): Promise<void> {
  await withClient(url, async (_, jsm) => void (await jsm.streams.delete(stream)));
}

/** Runs `body` with a new client connection, and closes it even if `body` throws. */
export async function withClient<T>(
  url: string,
  body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>,
  options: Pick<ConnectionOptions, 'user' | 'pass' | 'noAsyncTraces'> = {},
): Promise<T> {
  const nc = await connectTestClient({ servers: url, ...options });
  try {
    return await body(nc, await nc.jetstreamManager());
  } finally {
    await nc.close();
  }
}

/** Extracts a sequence pair without the last-activity time, which backups do not preserve. */
function toSequencePair(pair: { consumer_seq: number; stream_seq: number }): SequencePair {
  return { consumer: pair.consumer_seq, stream: pair.stream_seq };
}
