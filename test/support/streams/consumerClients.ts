import assert from 'node:assert/strict';
import type { ConsumerConfig, ConsumerInfo, NatsConnection, StreamConfig } from 'nats';
import { eventually } from '../eventually';
import { withClient } from './sampleStreams';

/** Sends a JetStream API request, so that a test can use fields that the client library does not know. */
export async function requestApi<Reply>(nc: NatsConnection, subject: string, body?: object): Promise<Reply> {
  const reply = await nc.request(`$JS.API.${subject}`, JSON.stringify(body ?? {}), { timeout: 10_000 });
  const parsed = reply.json<Reply & { error?: { description: string; err_code: number } }>();
  if (parsed.error !== undefined) throw new Error(`${parsed.error.description} (${parsed.error.err_code})`);
  return parsed;
}

/** Creates a stream whose messages alternate between the subjects `<name>.odd` and `<name>.even`. */
export async function createNumberedStream(
  url: string,
  name: string,
  count: number,
  config: object = {},
): Promise<void> {
  await withClient(url, (_, jsm) =>
    jsm.streams.add({ name, subjects: [`${name}.*`], ...(config as Partial<StreamConfig>) }),
  );
  await publishNumbered(url, name, count);
}

export async function publishNumbered(url: string, name: string, count: number): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    const { last_seq: last } = (await jsm.streams.info(name)).state;
    for (let seq = last + 1; seq <= last + count; seq++)
      await nc.jetstream().publish(`${name}.${seq % 2 === 0 ? 'even' : 'odd'}`, `message ${seq}`);
  });
}

/** Creates a durable consumer as an application does when it starts. Fails if it exists with another configuration. */
export async function createConsumer(url: string, stream: string, name: string, config: object = {}): Promise<void> {
  const body = {
    stream_name: stream,
    config: { durable_name: name, ack_policy: 'explicit', ...(config as Partial<ConsumerConfig>) },
    action: 'create',
  };
  await withClient(url, async (nc) => {
    // Server 2.9 has no actions.
    await requestApi(
      nc,
      `CONSUMER.DURABLE.CREATE.${stream}.${name}`,
      nc.info?.version.startsWith('2.9.') ? { ...body, action: undefined } : body,
    );
  });
}

export async function readConsumer(url: string, stream: string, name: string): Promise<ConsumerInfo> {
  return await withClient(url, (_, jsm) => jsm.consumers.info(stream, name));
}

export async function deleteConsumer(url: string, stream: string, name: string): Promise<void> {
  await withClient(url, (_, jsm) => jsm.consumers.delete(stream, name));
}

/** Receives and acknowledges the next messages of a pull or push consumer, and returns their sequences. */
export async function consume(url: string, stream: string, name: string, count: number): Promise<number[]> {
  return await withClient(url, async (nc, jsm) => {
    const { config } = await jsm.consumers.info(stream, name);
    const subscription = nc.subscribe(config.deliver_subject ?? `inbox.${name}`, { max: count, timeout: 30_000 });
    if (config.deliver_subject === undefined)
      nc.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`, String(count), { reply: `inbox.${name}` });
    const replies: string[] = [];
    for await (const { reply = '' } of subscription) replies.push(reply);
    for (const reply of replies) await nc.request(reply, '+ACK', { timeout: 10_000 });
    return replies.map(sequenceOf);
  });
}

/** A client that keeps reading from a consumer, also while the consumer does not exist. */
export interface WaitingClient {
  /** The sequences in the order of their first delivery. */
  readonly received: number[];
  /** Resolves when the client has received a sequence. */
  waitFor(seq: number): Promise<void>;
  stop(): void;
}

/** @param pushSubject The consumer's `deliver_subject`. Without it, the client polls as a pull client. */
export async function startWaitingClient(
  nc: NatsConnection,
  stream: string,
  name: string,
  pushSubject?: string,
): Promise<WaitingClient> {
  const received: number[] = [];
  const inbox = pushSubject ?? `waiting.${stream}.${name}`;
  const subscription = nc.subscribe(inbox, {
    callback: (_, message) => {
      if (!message.reply?.startsWith('$JS.ACK.')) return;
      if (!received.includes(sequenceOf(message.reply))) received.push(sequenceOf(message.reply));
      message.respond('+ACK');
    },
  });
  const pull = () =>
    nc.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`, JSON.stringify({ batch: 100, expires: 1e8 }), {
      reply: inbox,
    });
  const timer = pushSubject === undefined ? setInterval(pull, 2) : undefined;
  await nc.flush();
  return {
    received,
    waitFor: (seq) => eventually(() => assert.ok(received.includes(seq), `${name} has received ${received.join()}`)),
    stop: () => {
      clearInterval(timer);
      subscription.unsubscribe();
    },
  };
}

export function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

function sequenceOf(ackSubject: string): number {
  const tokens = ackSubject.split('.');
  return Number(tokens[tokens.length === 9 ? 5 : 7]);
}
