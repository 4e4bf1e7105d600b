import assert from 'node:assert/strict';
import type { Bucket, EntryRestoreResult } from '../../../src/engine';
import { assessEntryRestore } from '../../../src/engine/jobs/entries/assessEntryRestore';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { startRelay, type Relay, type RelayOptions } from '../../support/servers/network/relay';
import { withClient } from '../../support/streams/sampleStreams';

const namesWith = ({ entries }: EntryRestoreResult, expected: string) =>
  entries.filter(({ outcome }) => outcome === expected).map(({ name }) => name);

function useKeys(url: () => string, replicas?: number) {
  const buckets = useBuckets(url, replicas);
  const put = ({ name }: Bucket, keys: string[], value: string) =>
    withClient(url(), (nc) => Promise.all(keys.map((key) => nc.jetstream().publish(`$KV.${name}.${key}`, value))));
  return {
    ...buckets,
    put,
    update: ({ name }: Bucket, fields: object) =>
      withClient(url(), (_, jsm) => jsm.streams.update(`KV_${name}`, fields)),
    /** Backs up a bucket with keys in ascending order, and purges it. */
    loseKeys: async (count: number, value = 'good') => {
      const bucket = await buckets.create('kv');
      const keys = Array.from({ length: count }, (_, index) => `k${String(index).padStart(4, '0')}`);
      await put(bucket, keys, value);
      const source = await buckets.backUp(bucket);
      await withClient(url(), (_, jsm) => jsm.streams.purge(`KV_${bucket.name}`));
      return { bucket, keys, source };
    },
    listStored: ({ name }: Bucket) =>
      withClient(url(), async (_, jsm) => {
        const { state } = await jsm.streams.info(`KV_${name}`, { subjects_filter: '>' });
        return Object.keys(state.subjects ?? {})
          .map((subject) => subject.split('.')[2])
          .sort();
      }),
  };
}

eachServer('writing many keys back', (server) => {
  const { client, folder, plan, restore, getKey, put, update, loseKeys, listStored } = useKeys(() => server().url);
  let relay: Relay | undefined;
  afterEach(() => relay?.cut());

  async function planThroughRelay(lost: Awaited<ReturnType<typeof loseKeys>>, hold?: RelayOptions['hold']) {
    relay = await startRelay({ target: new URL(server().url).host, ...(hold && { hold }) });
    return { relay, planned: await plan(lost.source, lost.bucket, lost.keys, { settings: plainSettings(relay.url) }) };
  }

  for (const [count, size, inFlight] of [
    [600, 4, 512],
    [10, 300_000, 3],
  ] as const) {
    it(`reports the ${inFlight} keys of ${size} bytes in flight as unknown if the connection is lost`, async () => {
      const lost = await loseKeys(count, 'x'.repeat(size));
      const { relay, planned } = await planThroughRelay(lost);
      void relay.dropRepliesAfter('HPUB $KV');
      const restoring = restore(planned);
      await eventually(async () => assert.equal((await listStored(lost.bucket)).length, inFlight));
      relay.dropConnections();
      const result = await restoring;
      assert.deepEqual(namesWith(result, 'unknown'), await listStored(lost.bucket));
      assert.deepEqual(namesWith(result, 'failed'), lost.keys.slice(inFlight));
      assert.equal(assessEntryRestore(result).findings.length, 2);
    });
  }

  it('reports exactly the stored keys as restored after a cancellation', async () => {
    const lost = await loseKeys(2000);
    const controller = new AbortController();
    const { planned } = await planThroughRelay(
      lost,
      (bytes) => void (bytes.includes('HPUB $KV') && controller.abort()),
    );
    const { result } = await finishRun(
      (ctx) => client.restore(planned, { safetyFolder: folder() }, ctx),
      controller.signal,
    );
    const stored = await listStored(lost.bucket);
    assert.ok(stored.length > 0 && stored.length < 2000, `${stored.length} keys`);
    assert.deepEqual(namesWith(result, 'restored'), stored);
    assert.deepEqual(namesWith(result, 'cancelled'), lost.keys.slice(stored.length));
  });

  it('writes the other keys in their original order if a client changes one first', async () => {
    const lost = await loseKeys(600);
    let changing: Promise<unknown> | undefined;
    const { planned } = await planThroughRelay(lost, (bytes) =>
      bytes.includes('HPUB $KV') ? (changing ??= put(lost.bucket, ['k0100'], 'newest')) : undefined,
    );
    const result = await restore(planned);
    assert.deepEqual([namesWith(result, 'failed'), await getKey(lost.bucket, 'k0100')], [['k0100'], 'newest']);
    assert.deepEqual(
      result.entries.flatMap(({ revision }) => revision ?? []),
      Array.from({ length: 599 }, (_, index) => BigInt(602 + index)),
    );
  });

  it('evicts nothing from a bucket that has filled up since the plan', async () => {
    const { bucket, keys, source } = await loseKeys(20);
    await update(bucket, { discard: 'old', max_msgs: 20 });
    const planned = await plan(source, bucket, keys);
    await put(bucket, ['a', 'b'], 'new');
    assert.deepEqual(namesWith(await restore(planned), 'failed'), keys.slice(18));
    assert.deepEqual(await listStored(bucket), ['a', 'b', ...keys.slice(0, 18)]);
  });
});

eachCluster('writing many keys back', (cluster) => {
  const { plan, restore, put, update, loseKeys } = useKeys(() => cluster().servers[0]!.url, 3);

  it('keeps the keys that a client has created since the plan', async () => {
    const { bucket, keys, source } = await loseKeys(300);
    const planned = await plan(source, bucket, keys);
    const created = keys.filter((_, index) => index % 10 === 0);
    await put(bucket, created, 'newest');
    const result = await restore(planned);
    assert.deepEqual([namesWith(result, 'failed'), namesWith(result, 'restored').length], [created, 270]);
  });

  for (const limit of [{}, { max_msgs: 305 }, { max_bytes: 350_000 }]) {
    it(`overwrites every key of a bucket with the limits ${JSON.stringify(limit)}`, async () => {
      const { bucket, keys, source } = await loseKeys(300, 'g'.repeat(1000));
      await put(bucket, keys, 'b'.repeat(1000));
      await update(bucket, limit);
      assert.deepEqual(namesWith(await restore(await plan(source, bucket, keys)), 'restored'), keys);
    });
  }
});
