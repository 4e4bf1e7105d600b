import { headers, type MsgHdrs } from 'nats';
import type { SeededRandom } from '../support/mutation/seededRandom';
import { recordDelivery, type Ledger } from './ledger';
import { withoutServerMetadata } from './observedStream';
import type { PlainClient } from './plainClient';
import { randomConsumerConfig, randomLimits, subjectSuffixes } from './randomConfigs';

/** A stream to which random operations are applied. */
export interface OperationTarget {
  readonly stream: string;
  readonly client: PlainClient;
  readonly random: SeededRandom;
  /** Minor version of the server, as in 2.minor. */
  readonly minor: number;
  /** Whether the stream allows per-message TTLs. */
  readonly ttl: boolean;
  /** Names of all consumers created so far, including deleted ones. */
  readonly consumers: string[];
  ledger: Ledger;
}

/** Performs one operation and returns a description of it, including the server's error if it was rejected. */
type Operation = (subject: OperationTarget) => Promise<string>;

/** Applies a random operation to a stream, and returns a description for debugging a failed run. */
export async function applyRandomOperation(subject: OperationTarget): Promise<string> {
  const operation = subject.random.pick<Operation>([
    ...[publish, publish, publish, publish, publish, publish],
    ...[consumeMessages, consumeMessages, consumeMessages, consumeMessages],
    ...[createConsumer, createConsumer, deleteMessage, deleteMessage],
    ...[purge, changeLimits, deleteConsumer],
  ]);
  return await operation(subject);
}

/** Publishes, deletes or purges messages at random, and returns a description of the change. */
export async function applyRandomMessageChange(subject: OperationTarget): Promise<string> {
  return await subject.random.pick<Operation>([publish, publish, publish, publish, deleteMessage, purge])(subject);
}

const publish: Operation = async ({ client, random, stream, ttl, ledger }) => {
  const count = random.pick([1, 3, 10, 30]);
  const allowsLargeBodies = random.chance(0.05);
  const messages = Array.from({ length: count }, async () => {
    const subject = `${stream}.${random.pickFrom(subjectSuffixes)}`;
    const size = random.pick([0, 5, random.between(1, 300), allowsLargeBodies ? 100_000 : 20]);
    // Use either compressible text or incompressible random bytes as the body.
    const body = random.chance(0.5) ? Buffer.alloc(size, 'text') : random.bytes(Math.min(size, 2_000));
    const response = await client.publish(subject, body, randomHeaders(random, ttl));
    if (response.seq && !response.duplicate) ledger.published.set(response.seq, Buffer.from(body).toString('base64'));
    return response;
  });
  const responses = await Promise.all(messages);
  const [firstRejection] = responses.flatMap(({ error }) => error ?? []);
  const last = responses.map(({ seq }) => seq ?? 0).reduce((a, b) => Math.max(a, b), 0);
  return `publish ${count} up to sequence ${last}${describeRejection(firstRejection)}`;
};

function randomHeaders(random: SeededRandom, ttl: boolean): MsgHdrs | undefined {
  if (random.chance(0.4)) return undefined;
  const result = headers();
  if (random.chance(0.5)) result.append('Kind', random.pick(['one', '', 'ünï']));
  if (random.chance(0.3)) result.append('Kind', 'two');
  if (random.chance(0.3)) result.set('Nats-Msg-Id', `id-${random.between(1, 200)}`);
  if (ttl && random.chance(0.2)) result.set('Nats-TTL', random.pick(['1h', '1h', '2s', 'never']));
  if (random.chance(0.03)) result.set('Nats-Rollup', 'sub');
  return result;
}

const deleteMessage: Operation = async ({ client, random, stream, ledger }) => {
  const { state } = await client.requestOrThrow<{ state: { first_seq: number; last_seq: number } }>(
    `STREAM.INFO.${stream}`,
  );
  const seq = random.pick([state.first_seq, state.last_seq, random.between(state.first_seq, state.last_seq)]);
  const no_erase = random.chance(0.5);
  const { error } = await client.sendRequest(`STREAM.MSG.DELETE.${stream}`, { seq, no_erase });
  if (error === undefined) ledger.deleted.add(seq);
  return `${no_erase ? 'delete' : 'erase'} message ${seq}${describeRejection(error)}`;
};

const purge: Operation = async ({ client, random, stream, consumers, ledger }) => {
  const { state } = await client.requestOrThrow<{ state: { first_seq: number; last_seq: number } }>(
    `STREAM.INFO.${stream}`,
  );
  const filter = { filter: `${stream}.${random.pickFrom(subjectSuffixes)}` };
  const keep = { keep: random.between(1, 10) };
  const seq = { seq: random.between(state.first_seq, state.last_seq + 1) };
  const request = random.pick<object>([{}, filter, keep, seq, { ...filter, ...keep }, { ...filter, ...seq }]);
  const { error } = await client.sendRequest(`STREAM.PURGE.${stream}`, request);
  if (error === undefined && 'filter' in request) for (const name of consumers) ledger.purgedBySubject.add(name);
  return `purge ${JSON.stringify(request)}${describeRejection(error)}`;
};

const changeLimits: Operation = async ({ client, random, stream, ledger }) => {
  const { config } = await client.requestOrThrow<{ config: object }>(`STREAM.INFO.${stream}`);
  const noLimits = { max_msgs: -1, max_bytes: -1, max_age: 0, max_msgs_per_subject: -1 };
  const limits = { ...noLimits, ...randomLimits(random) };
  type Reply = { config: Record<string, unknown> };
  const { error, config: updated } = await client.sendRequest<Reply>(`STREAM.UPDATE.${stream}`, {
    ...config,
    ...limits,
  });
  if (error === undefined) ledger.configs.push(withoutServerMetadata(updated));
  return `change limits to ${JSON.stringify(limits)}${describeRejection(error)}`;
};

const createConsumer: Operation = async ({ client, random, stream, minor, consumers }) => {
  const name = `c${consumers.length + 1}`;
  const config: { deliver_policy?: string } = randomConsumerConfig(random, stream, name, minor);
  const { state } = await client.requestOrThrow<{ state: { first_seq: number; last_seq: number } }>(
    `STREAM.INFO.${stream}`,
  );
  const opt_start_seq = Math.max(1, random.between(state.first_seq, state.last_seq + 3));
  const start = config.deliver_policy === 'by_start_sequence' ? { opt_start_seq } : {};
  const durable = 'durable_name' in config;
  const subject = durable ? `CONSUMER.DURABLE.CREATE.${stream}.${name}` : `CONSUMER.CREATE.${stream}.${name}`;
  const { error } = await client.sendRequest(subject, { stream_name: stream, config: { ...config, ...start } });
  if (error === undefined) consumers.push(name);
  return `make consumer ${JSON.stringify({ ...config, ...start })}${describeRejection(error)}`;
};

const deleteConsumer: Operation = async ({ client, random, stream, consumers }) => {
  const name = random.pickFrom(consumers);
  if (name === undefined) return 'delete no consumer';
  const { error } = await client.sendRequest(`CONSUMER.DELETE.${stream}.${name}`);
  return `delete consumer ${name}${describeRejection(error)}`;
};

/** Fetches messages from a consumer and responds to each with a random kind of acknowledgment, or with none. */
const consumeMessages: Operation = async ({ client, random, stream, consumers, ledger }) => {
  const name = random.pickFrom(consumers);
  if (name === undefined) return 'take of no consumer';
  type Info = { name: string; config: Record<string, unknown>; num_ack_pending: number };
  const found = await client.sendRequest<Info>(`CONSUMER.INFO.${stream}.${name}`);
  if (found.error !== undefined) return `take of consumer ${name}${describeRejection(found.error)}`;
  if (found.config['deliver_subject'] !== undefined) return `take of ${name}, which pushes`;
  // The server does not reply once max_ack_pending is reached.
  const ackCapacity = Number(found.config['max_ack_pending'] ?? Infinity) - found.num_ack_pending;
  const fetched = await client.fetch(stream, name, Math.min(ackCapacity, random.between(1, 15)));
  const responses: string[] = [];
  for (const message of fetched) {
    const answer =
      found.config['ack_policy'] === 'none'
        ? ''
        : random.pick(['+ACK', '+ACK', '+ACK', '-NAK', '-NAK {"delay":3600000000000}', '+TERM', '+WPI', '']);
    // The reply subject ends with the stream sequence, the consumer sequence, the time and the pending count.
    const streamSequence = Number(message.reply?.split('.').at(-4));
    recordDelivery(ledger, found, streamSequence, answer);
    responses.push(`${streamSequence}:${answer || 'nothing'}`);
    if (answer !== '') await client.acknowledge(message, answer);
  }
  return `take ${fetched.length} of consumer ${name}: ${responses.join(' ')}`;
};

function describeRejection(rejection: { description: string } | undefined): string {
  return rejection === undefined ? '' : `, refused: ${rejection.description}`;
}
