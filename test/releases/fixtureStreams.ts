import { AckPolicy, headers, StorageType, type JetStreamManager, type NatsConnection } from 'nats';
import { waitTimeoutMs } from '../support/waitTimeout';
import { withClient } from '../support/streams/sampleStreams';

// The stream and consumer names below need escaping in a backup, but nats-server can store both on Windows.
export const escapedStream = 'EVENTS%eu';
export const escapedConsumer = 'audit~1';
export const bucketStream = 'KV_settings';
export const memoryStream = 'CACHE';

/** Creates the streams of a fixture. Nothing may expire: do not set `max_age`, a TTL or `inactive_threshold`. */
export async function createFixtureStreams(url: string): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await createOrders(nc, jsm);
    await createEvents(nc, jsm);
    await createBucket(nc);
    await jsm.streams.add({ name: memoryStream, subjects: ['cache'], storage: StorageType.Memory });
    await nc.jetstream().publish('cache', 'cached');
  });
}

/** Creates a stream whose consumer has an ack floor, an ack above the floor, pending acks and undelivered messages. */
async function createOrders(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'], description: 'Orders', max_msgs: 1000 });
  const js = nc.jetstream();
  for (let id = 1; id <= 6; id += 1) await js.publish(`orders.new.${id % 2}`, `order ${id}`);
  await jsm.consumers.add('ORDERS', { durable_name: 'NEW', description: 'New orders', ack_policy: AckPolicy.Explicit });
  const consumer = await js.consumers.get('ORDERS', 'NEW');
  for await (const message of await consumer.fetch({ max_messages: 5, expires: waitTimeoutMs })) {
    if ([1, 2, 4].includes(message.seq)) await message.ackAck();
  }
}

/** Creates a stream with headers, an empty and a binary body, and gaps at the start, in the middle and at the end. */
async function createEvents(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  await jsm.streams.add({ name: escapedStream, subjects: ['events.*'] });
  const bodies = ['deleted', '', 'deleted', Uint8Array.of(0, 13, 10, 255, 128), 'Grüße', 'deleted'];
  for (const [index, body] of bodies.entries()) {
    const messageHeaders = headers();
    messageHeaders.append('Tag', 'a');
    messageHeaders.append('Tag', 'b');
    await nc.jetstream().publish(`events.${index % 2}`, body, { headers: messageHeaders, msgID: `id-${index}` });
  }
  for (const seq of [1, 3, 6]) await jsm.streams.deleteMessage(escapedStream, seq);
  await jsm.consumers.add(escapedStream, {
    durable_name: escapedConsumer,
    description: 'Audit',
    ack_policy: AckPolicy.Explicit,
    filter_subject: 'events.1',
  });
}

/** Creates a key-value bucket with history, a deleted key and a purged key. */
async function createBucket(nc: NatsConnection): Promise<void> {
  const bucket = await nc.jetstream().views.kv('settings', { history: 2 });
  for (const color of ['red', 'green', 'blue']) await bucket.put('color', color);
  await bucket.put('size', '1');
  await bucket.delete('size');
  await bucket.put('weight', '2');
  await bucket.purge('weight');
}
