import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, headers, StorageType, type NatsConnection } from 'nats';
import { eventually } from '../eventually';
import { waitTimeoutMs } from '../waitTimeout';
import { withClient } from './sampleStreams';

/** Creates one stream of each kind that the tree view distinguishes, with one consumer of each kind on ORDERS. */
export async function createStreamsOfEveryKind(
  url: string,
  credentials: { user: string; pass: string },
): Promise<void> {
  await withClient(url, createStreams, credentials);
}

async function createStreams(nc: NatsConnection): Promise<void> {
  const jsm = await nc.jetstreamManager();
  const js = nc.jetstream();
  await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] });
  const messageHeaders = headers();
  messageHeaders.set('Trace', 'trace-1');
  for (let id = 1; id <= 1200; id += 1) nc.publish(`orders.${id % 7}`, 'x'.repeat(200), { headers: messageHeaders });
  // Wait until the messages are stored, because the consumer with deliver policy "new" must start after them. A flush
  // only shows that the server has read them.
  await eventually(async () => assert.equal((await jsm.streams.info('ORDERS')).state.messages, 1200));
  await jsm.consumers.add('ORDERS', { durable_name: 'DISPATCH', ack_policy: AckPolicy.Explicit });
  await jsm.consumers.add('ORDERS', {
    durable_name: 'PUSHED',
    ack_policy: AckPolicy.None,
    deliver_policy: DeliverPolicy.New,
    deliver_subject: 'pushed.orders',
  });
  await jsm.consumers.add('ORDERS', { name: 'passing', ack_policy: AckPolicy.Explicit, inactive_threshold: 600e9 });
  // Fetch five messages without acknowledging them.
  const dispatch = await js.consumers.get('ORDERS', 'DISPATCH');
  const fetched: number[] = [];
  // Drain the iterator. Otherwise, its timers keep the process alive until the fetch expires.
  for await (const { seq } of await dispatch.fetch({ max_messages: 5, expires: waitTimeoutMs })) fetched.push(seq);
  assert.equal(fetched.length, 5);
  await jsm.streams.add({ name: 'CACHE', subjects: ['cache.>'], storage: StorageType.Memory });
  await js.publish('cache.1', 'one');
  await jsm.streams.add({ name: 'ORDERS_COPY', mirror: { name: 'ORDERS' } });
  await jsm.streams.add({ name: 'TOGETHER', sources: [{ name: 'ORDERS' }, { name: 'CACHE' }] });
  await jsm.streams.add({ name: 'YEAR_2025', subjects: ['year.2025'] });
  await js.publish('year.2025', 'closed');
  const sealed = { ...(await jsm.streams.info('YEAR_2025')).config, sealed: true };
  await jsm.streams.update('YEAR_2025', sealed);
  await eventually(async () => {
    assert.equal((await jsm.streams.info('ORDERS_COPY')).state.messages, 1_200);
    assert.equal((await jsm.streams.info('TOGETHER')).state.messages, 1_201);
  });
  await (await js.views.kv('settings')).put('colour', 'blue');
  await (await js.views.os('photos')).putBlob({ name: 'sky.jpg' }, new Uint8Array(300_000));
}

/** Creates many empty memory streams concurrently. */
export async function createManyStreams(
  url: string,
  count: number,
  credentials: { user: string; pass: string },
): Promise<void> {
  await withClient(
    url,
    async (_, jsm) => {
      const names = Array.from({ length: count }, (_, index) => `S${String(index).padStart(4, '0')}`);
      const storage = StorageType.Memory;
      const worker = async () => {
        for (let name = names.pop(); name !== undefined; name = names.pop()) {
          await jsm.streams.add({ name, subjects: [name.toLowerCase()], storage });
        }
      };
      await Promise.all(Array.from({ length: 32 }, worker));
    },
    credentials,
  );
}
