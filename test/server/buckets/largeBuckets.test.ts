import assert from 'node:assert/strict';
import type { Bucket } from '../../../src/engine';
import { finishRun } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eachServer } from '../../support/servers/eachServer';
import { watchRequests } from '../../support/servers/watchRequests';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('large buckets', (server) => {
  const { client, signal, nats, create, backUp, live, list } = useBuckets(() => server().url);
  const keyOf = (index: number) => `k${String(index).padStart(6, '0')}`;
  const fill = ({ name }: Bucket, count: number, value: string) =>
    withClient(server().url, async (nc) => {
      for (let index = 1; index <= count; index++) {
        const subject = `$KV.${name}.${keyOf(index)}`;
        if (index % 500 === 0) await nc.jetstream().publish(subject, value);
        else nc.publish(subject, value);
      }
    });
  const compare = async (bucket: Bucket, source: string) =>
    (await finishRun((ctx) => client.compare({ ...live(bucket), source }, ctx), signal)).result;

  it("pages through keys beyond the server's first page of subjects", async () => {
    const bucket = await create('kv');
    await fill(bucket, 101_000, 'x');
    for (const location of [live(bucket), { source: await backUp(bucket), bucket }]) {
      const { entries, total } = await list(location, { after: keyOf(99_998), limit: 4 });
      assert.deepEqual(
        [entries.map(({ name }) => name), total],
        [[99_999, 100_000, 100_001, 100_002].map(keyOf), 101_000],
      );
    }
  });

  it('compares without requesting the untouched keys', async () => {
    const bucket = await create('kv', '--history=3');
    await fill(bucket, 2000, 'x');
    await nats('kv', 'put', bucket.name, keyOf(5), 'second');
    await nats('kv', 'put', bucket.name, keyOf(6), 'second');
    const source = await backUp(bucket);
    await nats('kv', 'put', bucket.name, keyOf(1), 'changed');
    await nats('kv', 'put', bucket.name, keyOf(2), 'x');
    await nats('kv', 'del', bucket.name, keyOf(3), '--force');
    await nats('kv', 'put', bucket.name, 'new', 'x');
    await withClient(server().url, async (_, { streams }) => {
      await streams.purge(`KV_${bucket.name}`, { filter: `$KV.${bucket.name}.${keyOf(4)}` });
    });
    const requests = await watchRequests(server().url);
    const { differences, unchanged } = await compare(bucket, source);
    await requests.connection.drain();
    assert.deepEqual(
      differences.map(({ name, change }) => `${name} ${change}`),
      ['k000001 changed', 'k000003 deleted', 'k000004 deleted', 'new added'],
    );
    assert.equal(unchanged, 1997);
    const reads = requests.subjects.filter((subject) => subject.includes('MSG.GET')).length;
    assert.ok(reads > 0 && reads < 20, `${reads} reads`);
  });

  it('compares every value of a recreated bucket that has the same sequences', async () => {
    const bucket = await create('kv');
    await fill(bucket, 1000, 'x');
    const source = await backUp(bucket);
    await withClient(server().url, (_, jsm) => jsm.streams.delete(`KV_${bucket.name}`));
    await nats('kv', 'add', bucket.name);
    await fill(bucket, 1000, 'y');
    assert.equal((await compare(bucket, source)).changed, 1000);
  });
});
