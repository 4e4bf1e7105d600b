import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, type JetStreamManager, type NatsConnection } from 'nats';
import { findUnchangedStreams } from '../../../../src/engine/jobs/restore/findUnchangedStreams';
import { openBackup } from '../../../../src/engine/jobs/source/openBackup';
import { createBackup } from '../../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { flipBit } from '../../../support/disk/flipBit';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { planReplace, runReplace } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { startNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

type Change = (nc: NatsConnection, jsm: JetStreamManager) => Promise<unknown>;

const createOrders: Change = async (nc, jsm) => {
  await jsm.streams.add({ name: 'ORDERS' });
  await jsm.consumers.add('ORDERS', { durable_name: 'billing', ack_policy: AckPolicy.Explicit });
  for (let id = 0; id < 9; id += 1) await nc.jetstream().publish('ORDERS', 'order');
};

/** Delivers three messages, and acknowledges those with the given sequences. */
const consume =
  (...acknowledged: number[]): Change =>
  async (nc) => {
    const consumer = await nc.jetstream().consumers.get('ORDERS', 'billing');
    for await (const message of await consumer.fetch({ max_messages: 3 }))
      if (acknowledged.includes(message.seq)) await message.ackAck();
  };

async function findOn(url: string, source: string, streams = ['ORDERS']): Promise<string[]> {
  const request = { settings: plainSettings(url), sources: [{ backup: openBackup(source), streams }] };
  return (await finishRun((ctx) => findUnchangedStreams(request, ctx))).result.sort();
}

eachServerTiered('findUnchangedStreams', (server) => {
  const temp = useTempDir();
  const change = (body: Change) => withClient(server().url, body);
  const backUp = () => createBackup(server().url, 'test', temp('sets'));
  const find = (source: string, streams?: string[]) => findOn(server().url, source, streams);
  const goBack = async (source: string, stream = 'ORDERS') => {
    const options = { streams: [stream] };
    const plan = await planReplace(server().url, stream, { source, safetyFolder: temp('safety') }, options);
    assert.equal((await runReplace(plan)).outcome, 'restored');
  };
  /** Server 2.9.10 does not list the sequences that a replace has skipped, so nothing proves that they are the only gaps. */
  const assertUnchangedIfProvable = async (source: string, stream: string) => {
    const { state } = await withClient(server().url, (_, jsm) => jsm.streams.info(stream, { deleted_details: true }));
    const listsGaps = state.last_seq - state.first_seq + 1 - state.messages === (state.deleted?.length ?? 0);
    assert.deepEqual(await find(source, [stream]), listsGaps || server().version !== '2.9.10' ? [stream] : []);
  };
  beforeEach(() => change(createOrders));
  afterEach(() =>
    change(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  const experiments: Record<string, Change> = {
    'a new message': (nc) => nc.jetstream().publish('ORDERS'),
    'a message that came and went': async (nc, jsm) =>
      jsm.streams.deleteMessage('ORDERS', (await nc.jetstream().publish('ORDERS')).seq, false),
    'another limit': (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: 100 }),
    'a delivery': consume(),
    'an edited consumer': (_, jsm) => jsm.consumers.update('ORDERS', 'billing', { description: 'edited' }),
    'a deleted consumer': (_, jsm) => jsm.consumers.delete('ORDERS', 'billing'),
    'a new consumer': (_, jsm) => jsm.consumers.add('ORDERS', { durable_name: 'new', ack_policy: AckPolicy.All }),
    'a deleted stream': (_, jsm) => jsm.streams.delete('ORDERS'),
    'a new stream with the same payloads': async (nc, jsm) => {
      await jsm.streams.delete('ORDERS');
      await createOrders(nc, jsm);
      await consume(1, 2, 3)(nc, jsm);
    },
  };
  for (const [title, experiment] of Object.entries(experiments)) {
    it(`detects ${title} until the stream is replaced`, async () => {
      await change(consume(1, 2, 3));
      const source = await backUp();
      assert.deepEqual(await find(source), ['ORDERS']);
      await change(experiment);
      assert.deepEqual(await find(source), []);
      await goBack(source);
      await assertUnchangedIfProvable(source, 'ORDERS');
    });
  }

  const branches: Record<string, (seq: number) => Change> = {
    'gaps @quick': (seq) => (_, jsm) => jsm.streams.deleteMessage('ORDERS', seq),
    acknowledgments: consume,
  };
  for (const [title, branch] of Object.entries(branches)) {
    it(`distinguishes two copies with equal counts but different ${title}`, async () => {
      const common = await backUp();
      await change(branch(2));
      const source = await backUp();
      await goBack(common);
      await change(branch(3));
      assert.deepEqual(await find(source), []);
    });
  }

  for (const history of [1, 5]) {
    it(`accepts the entry that a replace has repeated in a bucket with a history of ${history}`, async () => {
      const put = (key: string) =>
        change(async (nc) => (await nc.jetstream().views.kv('app', { history })).put(key, 'on'));
      for (const key of ['a', 'b', 'b']) await put(key);
      const source = await backUp();
      await put('b');
      assert.deepEqual(await find(source, ['KV_app']), []);
      await goBack(source, 'KV_app');
      await assertUnchangedIfProvable(source, 'KV_app');
    });
  }

  it('counts a follower as changed if its origin is replaced', async () => {
    await change(async (_, jsm) => {
      await jsm.streams.add({ name: 'EMPTY' });
      await jsm.streams.add({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
      await eventually(async () => assert.equal((await jsm.streams.info('MIRROR')).state.messages, 9));
    });
    const source = await backUp();
    const streams = ['EMPTY', 'MIRROR', 'ORDERS'];
    assert.deepEqual(await find(source, streams), streams);
    await change(consume());
    assert.deepEqual(await find(source, streams), ['EMPTY']);
  });

  it('proves nothing with a damaged archive', async () => {
    const source = await backUp();
    flipBit(source, 'ORDERS');
    assert.deepEqual(await find(source), []);
  });
});

describe('findUnchangedStreams with an unhealthy stream', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const version = natsServerVersions.at(-1) ?? '';

  it('counts it as changed if the server reports lost data', async () => {
    const server = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    await withClient(server.url, createOrders);
    await server.end();
    const block = join(server.storeDirectory, 'jetstream/$G/streams/ORDERS/msgs/1.blk');
    // This overwrites the checksum of the last message.
    const bytes = readFileSync(block);
    writeFileSync(block, bytes.fill(1, bytes.length - 8));
    const { url } = cleanUp(await server.restart(), (each) => each.stop());
    const source = await createBackup(url, 'test', temp('sets'));
    const { state } = await withClient(url, (_, jsm) => jsm.streams.info('ORDERS', { deleted_details: true }));
    assert.deepEqual([state.messages, 'lost' in state], [8, true]);
    assert.deepEqual(await findOn(url, source), []);
  });

  it('counts it as changed if a replica is not current', async () => {
    const cluster = cleanUp(await startCluster({ version }), (each) => each.stop());
    const { url } = cluster;
    await withClient(url, (_, jsm) => eventually(() => jsm.streams.add({ name: 'ORDERS', num_replicas: 3 })));
    const source = await createBackup(url, 'test', temp('sets'));
    await eventually(async () => assert.deepEqual(await findOn(url, source), ['ORDERS']));
    // A new leader has not received any reply from the stopped one.
    const { cluster: group } = await withClient(url, (_, jsm) => jsm.streams.info('ORDERS'));
    const leader = cluster.servers.find((_, at) => `n${at + 1}` === group?.leader);
    const survivor = cluster.servers.find((each) => each !== leader)?.url ?? '';
    await leader?.end();
    await eventually(async () => {
      const info = await withClient(survivor, (_, jsm) => jsm.streams.info('ORDERS'));
      assert.ok(info.cluster?.leader && info.cluster.replicas?.some(({ current }) => !current));
    });
    assert.deepEqual(await findOn(survivor, source), []);
  });
});
