import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useTempDir } from '../../../support/disk/tempDir';
import { forceRejectedRestore } from '../../../support/engine/engineRun';
import { backUpForReplace, backUpStream, planReplace, readPayloads } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServer } from '../../../support/servers/eachServer';
import { withNatsServer } from '../../../support/servers/natsServer';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

eachServer("a replace whose backup has a consumer above the server's limits", (server, version) => {
  const folder = useTempDir();

  for (const [name, code] of [
    ['max_ack_pending', 10121],
    ['max_batch', 10125],
  ] as const) {
    it(`is rejected by the plan for ${name}`, async function () {
      // Server 2.9 cannot validate a consumer without creating it.
      if (!isServerVersionAtLeast(version, 10)) this.skip();
      await withClient(server().url, async (_, jsm) => {
        await jsm.streams.add({ name });
        await jsm.consumers.add(name, { durable_name: 'C', ack_policy: AckPolicy.Explicit, [name]: 5000 });
      });
      const source = await backUpStream(server().url, name, folder('sets'));
      const limits = 'limits { max_ack_pending: 2000, max_request_batch: 2000 }';
      const config = `jetstream { store_dir: ${JSON.stringify(folder('store'))}, ${limits} }`;
      await withNatsServer({ version, config, jetstream: false, storeDirectory: folder('store') }, async ({ url }) => {
        await withClient(url, (_, jsm) => jsm.streams.add({ name }));
        const { request, plan } = await planReplace(url, name, { source, safetyFolder: folder('safe') });
        assert.equal(plan.streams[0]?.error?.serverCode, code);
        await deleteStream(url, name);
        assert.equal((await forceRejectedRestore(request, plan))[0]?.error?.serverCode, code);
      });
    });
  }
});

eachCluster('a replace of a stream on a server that no longer accepts streams', (cluster) => {
  const folder = useTempDir();

  it('keeps the stream', async () => {
    const { url, servers } = cluster();
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', num_replicas: 3 });
      await nc.jetstream().publish('ORDERS', 'kept');
      const excluded = servers[2] ?? assert.fail();
      appendFileSync(join(excluded.storeDirectory, '..', 'server.conf'), 'server_tags: ["!jetstream"]\n');
      excluded.signal('SIGHUP');
      await eventually(() =>
        assert.rejects(jsm.streams.add({ name: crypto.randomUUID(), num_replicas: 3 }), /exclude tag/),
      );
    });
    const plan = await backUpForReplace(url, 'ORDERS', folder());
    const { error, replaced } = await (await plan()).run();
    assert.deepEqual([error?.serverCode, replaced?.now], [10005, 'asItWas']);
    assert.deepEqual(await readPayloads(url, 'ORDERS'), ['kept']);
  });
});
