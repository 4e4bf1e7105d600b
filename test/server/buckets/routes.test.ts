import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { plainSettings } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { eachServer } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { natsServerVersions } from '../../support/servers/tools';

for (const version of natsServerVersions) {
  describe(`buckets behind a leaf node on nats-server ${version}`, () => {
    let farUrl = '';
    const { nats, create, backUp, list, getKey, putObject, getObject, plan, restore } = useBuckets(() => farUrl);

    it('restores keys and objects through a JetStream domain', async () => {
      await acrossLeafNode({ version, streamsOn: 'hub' }, async (route) => {
        const { settings } = route;
        farUrl = route.farUrl;
        const kv = await create('kv');
        const store = await create('object');
        const content = randomBytes(300_000);
        await nats('kv', 'put', kv.name, 'a', 'good');
        await putObject(store, 'a', content);
        const source = await backUp(kv, store);
        await nats('kv', 'put', kv.name, 'a', 'bad');
        await putObject(store, 'a', 'bad');
        for (const bucket of [kv, store]) {
          assert.equal((await list({ settings, bucket })).total, 1);
          const { entries } = await restore(await plan(source, bucket, ['a'], { settings }));
          assert.equal(entries[0]?.outcome, 'restored', entries[0]?.error?.message);
        }
        assert.equal(await getKey(kv, 'a'), 'good');
        assert.ok(content.equals(await getObject(store, 'a')));
        await runNatsCliOrThrow(['--server', settings.servers[0] ?? '', 'object', 'add', store.name]);
        await assert.rejects(plan(source, store, ['a'], { settings }), /another object store with this name/);
      });
    });

    if (version.startsWith('2.9.')) return;

    it('requests no value that could close the connection', async () => {
      await acrossLeafNode({ version, streamsOn: 'hub' }, async ({ settings, nc, ...route }) => {
        farUrl = route.farUrl;
        const bucket = await create('kv');
        await nc.jetstream().publish(`$KV.${bucket.name}.large`, randomBytes(900_000));
        await assert.rejects(list({ settings, bucket }), { code: 'notSupported', option: 'force' });
      });
    });
  });
}

const accounts = `
  accounts {
    OWNER {
      jetstream: enabled
      users: [
        { user: owner, password: secret }
        { user: reader, password: secret, permissions: { publish: ["$JS.API.>"] } }
        { user: writer, password: secret, permissions: { publish: { deny: ["$JS.API.STREAM.PURGE.*"] } } }
      ]
      exports: [{ service: "$JS.API.>", response_type: stream }, { service: "$KV.>" }]
    }
    GUEST {
      users: [{ user: guest, password: secret }]
      imports: [
        { service: { account: OWNER, subject: "$JS.API.>" }, to: "owner.api.>" }
        { service: { account: OWNER, subject: "$KV.>" }, to: "owner.api.$KV.>" }
      ]
    }
  }
  no_auth_user: owner`;

eachServer(
  'buckets and restricted users',
  (server) => {
    const { nats, create, backUp, getKey, putObject, getObject, plan, restore } = useBuckets(() => server().url);

    async function restoreAs(user: string, apiPrefix = '$JS.API') {
      const settings = { ...plainSettings(server().url), credentials: { user, password: 'secret' }, apiPrefix };
      const kv = await create('kv');
      const store = await create('object');
      const put = (value: string) =>
        Promise.all([nats('kv', 'put', kv.name, 'a', value), putObject(store, 'a', value)]);
      await put('good');
      const source = await backUp(kv, store);
      await put('bad');
      const [key] = (await restore(await plan(source, kv, ['a'], { settings }))).entries;
      const [object] = (await restore(await plan(source, store, ['a'], { settings }))).entries;
      return { key, object, values: [await getKey(kv, 'a'), String(await getObject(store, 'a'))] };
    }

    it('names the subject that the user may not publish to', async () => {
      const { key, object, values } = await restoreAs('reader');
      assert.match(key?.error?.message ?? '', /no permission to publish to "\$KV\./);
      assert.match(object?.error?.message ?? '', /no permission to publish to "\$O\./);
      assert.deepEqual([key?.outcome, object?.outcome, ...values], ['failed', 'failed', 'bad', 'bad']);
    });

    it('warns if the previous chunks may not be purged', async () => {
      const { object, values } = await restoreAs('writer');
      assert.match(object?.warnings?.[0] ?? '', /Unused chunks may remain/);
      assert.deepEqual(values, ['good', 'good']);
    });

    it('puts a key through an API prefix, and names the subject that an object lacks', async () => {
      const { object, values } = await restoreAs('guest', 'owner.api');
      assert.match(object?.error?.message ?? '', /no stream receives the subject \$O\./);
      assert.deepEqual(values, ['good', 'bad']);
    });
  },
  { config: accounts },
);
