import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { backlog, describeServers, history, useSwapSite } from '../../../support/application/useSwapSite';
import { usePublishers } from '../../../support/application/usePublishers';
import { testKey } from '../../../support/encryption/testKeys';
import { readPayloads } from '../../../support/engine/replaceRun';
import { gap, saved, useMirrorSite } from '../../../support/engine/useMirrorSite';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { useS3Server } from '../../../support/storage/s3Server';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

for (const [version, replicas] of [
  [newestV1Version, 1],
  [newestVersion, 1],
  [newestV1Version, 3],
  [newestVersion, 3],
] as const)
  describe(`a repair from a mirror on ${describeServers(version, replicas)}`, () => {
    const site = useSwapSite(version, replicas);
    const startPublishers = usePublishers();
    const all = [...history, ...backlog, ...gap];
    const repair = ['repair', '--stream', 'ORDERS'];
    const losses = {
      purged: () => withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS')),
      missing: () => deleteStream(site.url(), 'ORDERS'),
      recreated: () => deleteStream(site.url(), 'ORDERS').then(() => site.declare()),
    };
    beforeEach(async () => {
      await site.createBacklog();
      await site.tool.run(0, 'backup', ...site.target());
      await withClient(site.url(), async (nc, jsm) => {
        for (const payload of gap) await nc.jetstream().publish('ORDERS.gap', payload);
        await jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' }, num_replicas: replicas });
        await eventually(async () => assert.equal((await jsm.streams.info('COPY')).state.messages, all.length));
      });
    });

    for (const [state, lose] of Object.entries(losses)) {
      it(`keeps the messages that publishers send to a ${state} stream during it`, async () => {
        await lose();
        const publishers = await startPublishers(site.url(), ['ORDERS']);
        await site.run(0, ...repair);
        const published = (await publishers.finish()).get('ORDERS') ?? [];
        const payloads = await readPayloads(site.url(), 'ORDERS');
        assert.deepEqual(payloads.slice(0, all.length), all);
        assert.deepEqual(
          payloads.filter((payload) => published.includes(payload)),
          published,
        );
      });

      if (replicas === 1)
        for (const step of ['before the upload', 'directly after the upload'] as const)
          it(`completes a ${state} stream after a kill ${step}`, async () => {
            await lose();
            await site.kill(repair, step);
            await site.run(0, ...repair);
            assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), all);
            await site.tool.run(0, 'backup', ...site.target());
          });
    }
  });

describe('a repair from a mirror with object storage', () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestVersion })));
  after(() => server.stop());
  const s3 = useS3Server();
  const site = useMirrorSite(() => server.url);

  for (const [state, lose] of [
    ['purged', () => site.purge()],
    ['missing', () => site.remove()],
  ] as const)
    it(`continues the encrypted increments of a ${state} stream`, async () => {
      const { tool } = site;
      Object.assign(tool.env, s3.env);
      writeFileSync(tool.folder('key'), testKey.identity, { mode: 0o600 });
      const location = ['--name', 'test', '--directory', await s3.newLocation()];
      const target = ['--server', server.url, ...location, '--recipient', testKey.recipient, '--stream', 'ORDERS'];
      await site.create();
      await site.addMirror();
      for (const part of [saved.slice(0, 15), saved.slice(15)]) {
        await site.publish(part);
        await tool.run(0, 'backup', ...target, '--incremental');
      }
      await site.awaitMirror(await site.publish(gap));
      await lose();
      const options = ['--identity', 'key', '--safety-directory', 'safety', '--confirm', 'ORDERS', '--yes'];
      await tool.run(0, 'repair', ...target, ...options);
      assert.deepEqual(await site.payloads(), [...saved, ...gap]);
      assert.deepEqual(readdirSync(tool.folder('tmp')), []);
    });
});
