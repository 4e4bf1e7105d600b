import assert from 'node:assert/strict';
import type { Bucket, EntryRestoreResult } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { startRelay } from '../../support/servers/network/relay';
import { withClient } from '../../support/streams/sampleStreams';

const keys = Array.from({ length: 1500 }, (_, index) => `k${String(index).padStart(4, '0')}`);
const countOutcomes = ({ entries }: EntryRestoreResult) =>
  Object.fromEntries([...Map.groupBy(entries, ({ outcome }) => outcome)].map(([name, all]) => [name, all.length]));

function useOverwrittenKeys(url: () => string, replicas?: number) {
  const buckets = useBuckets(url, replicas);
  const cleanUp = useCleanUp();
  const put = ({ name }: Bucket, selected: string[], value: string) =>
    withClient(url(), (nc) =>
      Promise.all(selected.map((key) => nc.jetstream().publish(`$KV.${name}.${key}`, `${value} ${key}`))),
    );
  return {
    ...buckets,
    put,
    overwrite: async (history = 1) => {
      const bucket: Bucket = { kind: 'kv', name: `B${crypto.randomUUID().slice(0, 8)}` };
      await withClient(url(), (nc) => nc.jetstream().views.kv(bucket.name, { history, replicas: replicas ?? 1 }));
      await put(bucket, keys, 'good');
      const source = await buckets.backUp(bucket);
      await put(bucket, keys, 'wrong');
      return { bucket, source };
    },
    /** Returns the number of keys for each first word of a value, after checking that each value belongs to its key. */
    countValues: ({ name }: Bucket) =>
      withClient(url(), async (_, jsm) => {
        const counts: Record<string, number> = {};
        const read = (key: string) => jsm.streams.getMessage(`KV_${name}`, { last_by_subj: `$KV.${name}.${key}` });
        for (const [index, message] of (await Promise.all(keys.map(read))).entries()) {
          const [word = '', key] = message.string().split(' ');
          assert.equal(key, keys[index]);
          counts[word] = (counts[word] ?? 0) + 1;
        }
        return counts;
      }),
    /** Returns settings for a link that counts the requests, and lets `act` hold one. */
    watch: async (act: (text: string) => Promise<unknown> | undefined = () => undefined) => {
      let traffic = '';
      const hold = (bytes: Buffer) => {
        traffic += bytes.toString('latin1');
        return act(bytes.toString('latin1'));
      };
      const relay = cleanUp(await startRelay({ target: new URL(url()).host, hold }), (each) => each.cut());
      return {
        settings: plainSettings(relay.url),
        count: (api: string) => traffic.split(`PUB $JS.API.${api}`).length - 1,
      };
    },
  };
}

eachServer('the restore of many keys', (server) => {
  const { plan, restore, put, overwrite, countValues, watch } = useOverwrittenKeys(() => server().url);
  const listConsumers = ({ name }: Bucket) =>
    withClient(server().url, (_, jsm) => jsm.consumers.list(`KV_${name}`).next());

  it('requests no single key, saves the overwritten values, and leaves no consumer @quick', async () => {
    const { bucket, source } = await overwrite();
    const { settings, count } = await watch();
    const result = await restore(await plan(source, bucket, keys, { settings }));
    assert.deepEqual([countOutcomes(result), await countValues(bucket)], [{ restored: 1500 }, { good: 1500 }]);
    assert.deepEqual([count('STREAM.MSG.GET'), await listConsumers(bucket)], [0, []]);
    await restore(await plan(result.savedIn!, bucket, keys));
    assert.deepEqual(await countValues(bucket), { wrong: 1500 });
  });

  for (const [history, changed] of [
    [1, 3],
    [1, 500],
    [2, 3],
  ] as const)
    it(`keeps ${changed} keys that a client has changed since the plan, with a history of ${history}`, async () => {
      const { bucket, source } = await overwrite(history);
      const planned = await plan(source, bucket, keys);
      await put(bucket, keys.slice(200, 200 + changed), 'newest');
      assert.deepEqual(countOutcomes(await restore(planned)), { restored: 1500 - changed, failed: changed });
      assert.deepEqual(await countValues(bucket), { good: 1500 - changed, newest: changed });
    });

  it('plans the latest state of the keys that a client changes during the scan', async () => {
    const { bucket, source } = await overwrite();
    let pulls = 0;
    const { settings } = await watch((text) =>
      text.includes('CONSUMER.MSG.NEXT') && ++pulls === 2 ? put(bucket, [keys[0]!, keys[1400]!], 'good') : undefined,
    );
    const { entries } = await plan(source, bucket, keys, { settings });
    assert.deepEqual(
      entries.flatMap(({ name, action }) => (action === 'overwrite' ? [] : `${action} ${name}`)),
      ['none k0000', 'none k1400'],
    );
  });

  for (const [step, scan] of Object.entries({ plan: 1, save: 2, check: 3 }))
    it(`succeeds if the consumer of its ${step} is deleted`, async () => {
      const { bucket, source } = await overwrite();
      const deleteAll = async () => {
        for (const { name } of await listConsumers(bucket))
          await withClient(server().url, (_, jsm) => jsm.consumers.delete(`KV_${bucket.name}`, name));
      };
      let pulls = 0;
      const { settings, count } = await watch((text) =>
        count('CONSUMER.CREATE') === scan && text.includes('CONSUMER.MSG.NEXT') && ++pulls === 2
          ? deleteAll()
          : undefined,
      );
      const result = await restore(await plan(source, bucket, keys, { settings }));
      assert.deepEqual([countOutcomes(result), await countValues(bucket)], [{ restored: 1500 }, { good: 1500 }]);
      assert.ok(count('STREAM.MSG.GET') > 0);
      await restore(await plan(result.savedIn!, bucket, keys));
      assert.deepEqual(await countValues(bucket), { wrong: 1500 });
    });

  it('creates no consumer for the plan of a read-only context', async () => {
    const { bucket, source } = await overwrite();
    const { settings, count } = await watch();
    const readOnly = { ...settings, readOnly: true, allowsBackupConsumer: true };
    const { entries } = await plan(source, bucket, keys, { settings: readOnly });
    assert.deepEqual([entries.every(({ action }) => action === 'overwrite'), count('CONSUMER')], [true, 0]);
  });
});

for (const denied of ['CONSUMER.>', 'CONSUMER.MSG.NEXT.>']) {
  const user = `{ user: u, password: p, permissions: { publish: { deny: ["$JS.API.${denied}"] } } }`;
  eachServer(
    `the restore of many keys without the permission for ${denied}`,
    (server) => {
      const { plan, restore, overwrite, countValues } = useOverwrittenKeys(() => server().url);

      it('requests each key instead', async () => {
        const { bucket, source } = await overwrite();
        assert.deepEqual(countOutcomes(await restore(await plan(source, bucket, keys))), { restored: 1500 });
        assert.deepEqual(await countValues(bucket), { good: 1500 });
      });
    },
    { config: `authorization { users: [${user}] }\nno_auth_user: u` },
  );
}

eachCluster('the restore of many keys', (cluster) => {
  const { plan, restore, overwrite, countValues } = useOverwrittenKeys(() => cluster().servers[0]!.url, 3);

  it('restores and saves every key of a replicated bucket', async () => {
    const { bucket, source } = await overwrite();
    const result = await restore(await plan(source, bucket, keys));
    assert.deepEqual([countOutcomes(result), await countValues(bucket)], [{ restored: 1500 }, { good: 1500 }]);
    await restore(await plan(result.savedIn!, bucket, keys));
    assert.deepEqual(await countValues(bucket), { wrong: 1500 });
  });
});
