import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { AckPolicy, type StreamConfig } from 'nats';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { promoteMirror } from '../../../src/engine/jobs/recovery/promote/promoteMirror';
import { buildFailbackSteps, buildPromotionSteps } from '../../../src/engine/jobs/recovery/risks/promotionSteps';
import { inspectMirror } from '../../../src/engine/jobs/recovery/promote/inspectMirror';
import type { SeenMirror } from '../../../src/engine/results/recoveryResults';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { runSteps } from '../../support/engine/runSteps';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { startNatsServer } from '../../support/servers/natsServer';
import { pickStablePort } from '../../support/servers/stablePort';
import { firstBlockOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, readStream, withClient } from '../../support/streams/sampleStreams';

const messageCount = 20;
const workerConsumerConfig = { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit };

const inspect = async (url: string, stream: string): Promise<SeenMirror> =>
  (await finishRun((ctx) => inspectMirror({ settings: plainSettings(url), stream }, ctx))).result;
const readMessages = async (url: string, stream: string) => (await readStream(url, stream)).messages;
const publish = (url: string, count: number) =>
  withClient(url, async (nc) => {
    for (let id = 1; id <= count; id += 1) {
      // If the stream is on another server, its subject takes a moment to propagate to this one.
      await eventually(() => nc.jetstream().publish(`orders.${id}`, `message ${id}`));
    }
  });

/** Counts the stream list requests that one inspection of the mirror sends. */
const countStreamListRequests = (url: string) =>
  withClient(url, async (nc) => {
    let count = 0;
    nc.subscribe('$JS.API.STREAM.LIST', { callback: () => (count += 1) });
    await nc.flush();
    await inspect(url, 'MIRROR');
    await nc.flush();
    return count;
  });

describe("promotion of a mirror whose origin's servers are lost", () => {
  const temp = useTempDir();
  const [oldest = '', older = '', newest = ''] = natsServerVersions;

  it("keeps the mirror's own name if requested, after deleting the lost origin", () =>
    runClusterScenario(older, 'MIRROR'));

  it('keeps an origin whose server is restarting, unless it is assumed to be lost', async () => {
    const cluster = await startCluster({ version: newest, config: (server) => `server_tags: [${server}]` });
    try {
      const on = (tag: string) => ({ placement: { cluster: cluster.name, tags: [tag] } });
      await withClient(cluster.url, async (_, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'], ...on('n3') });
        await jsm.streams.add({ name: 'MIRROR', mirror: { name: 'ORDERS' }, ...on('n1') });
      });
      await cluster.servers[2]?.end();
      const mirror = await eventually(() => inspect(cluster.url, 'MIRROR'));
      const target = { settings: plainSettings(cluster.url), safetyFolder: temp(), toolVersion: '0.0.0', parallel: 1 };
      const request = { ...target, mirror, as: 'MIRROR', subjects: ['orders.>'], confirmed: ['MIRROR', 'ORDERS'] };
      await assert.rejects(
        finishRun((ctx) => promoteMirror(request, ctx)),
        { option: 'assumeLost', message: /10118/ },
      );
    } finally {
      await cluster.stop();
    }
  });

  // Run the scenarios concurrently, because they mostly wait for unresponsive servers.
  it('replaces the origin without losing messages, in a cluster and across domains', async () => {
    await Promise.all([
      runClusterScenario(oldest, 'ORDERS'),
      runClusterScenario(newest, 'ORDERS'),
      ...natsServerVersions.map(runCrossDomainScenario),
    ]);
  });

  /**
   * Runs promotion and failback in a cluster.
   *
   * @param promotedName Name under which the mirror is promoted.
   */
  const runClusterScenario = async (version: string, promotedName: string) => {
    const cluster = await startCluster({ version, small: ['n3'], config: (server) => `server_tags: [${server}]` });
    const { url } = cluster;
    const [, , thirdServer] = cluster.servers;
    const started = [thirdServer];
    try {
      const targets = { here: plainSettings(url), folder: temp(version) };
      const createStream = (config: Partial<StreamConfig> & { name: string }, tag: string) =>
        withClient(url, async (_, jsm) => {
          await jsm.streams.add({ ...config, placement: { cluster: cluster.name, tags: [tag] } });
          const noPlacement: object = { placement: undefined };
          await jsm.streams.update(config.name, { ...config, ...noPlacement });
        });
      const waitForMirrorToCatchUp = (reader: string, origin: string) =>
        eventually(async () => assert.deepEqual(await readMessages(url, reader), await readMessages(url, origin)));

      await createStream({ name: 'ORDERS', subjects: ['orders.>'] }, 'n3');
      await createStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } }, 'n1');
      await createStream({ name: 'OTHER', mirror: { name: 'ORDERS' } }, 'n2');
      await publish(url, messageCount);
      for (const mirror of ['MIRROR', 'OTHER']) await waitForMirrorToCatchUp(mirror, 'ORDERS');
      await withClient(url, (_, jsm) => jsm.consumers.add('ORDERS', workerConsumerConfig));
      const files = temp(`files-${version}`);
      await finishRun((ctx) =>
        backupConfiguration({ settings: targets.here, directory: files, streams: ['ORDERS'] }, ctx),
      );
      const before = await readMessages(url, 'ORDERS');
      thirdServer?.signal('SIGKILL');
      // Retry, because the killed server may have been the meta leader.
      const inspected = await eventually(async () => {
        const mirror = await inspect(url, 'MIRROR');
        assert.equal(mirror.originIs, 'lost');
        return mirror;
      });
      assert.deepEqual([inspected.subjects, inspected.lag, inspected.lastSeq], [['orders.>'], 0, String(messageCount)]);
      assert.equal(await countStreamListRequests(url), 1, 'each listing waits seconds for the lost stream');

      await runSteps(buildPromotionSteps(inspected, promotedName), { ...targets, files });
      if (promotedName === 'ORDERS') {
        const { num_pending: pending } = await withClient(url, (_, jsm) => jsm.consumers.info(promotedName, 'WORKER'));
        assert.equal(pending, messageCount);
      }
      await publish(url, 2);
      const messagesAfterPublish = await readMessages(url, promotedName);
      assert.deepEqual(messagesAfterPublish.slice(0, messageCount), before);
      assert.equal(messagesAfterPublish.length, messageCount + 2);
      // The origin's old data stays deleted even if its server comes back.
      if (promotedName === 'MIRROR' && thirdServer !== undefined) {
        const oldMessages = firstBlockOf(thirdServer.storeDirectory, 'ORDERS');
        assert.ok(existsSync(oldMessages), 'the stopped server still has the old messages');
        started.push(await thirdServer.restart());
        await eventually(() => assert.ok(!existsSync(oldMessages), 'the server has deleted the old messages'));
      }
      await runSteps(buildFailbackSteps(inspected, promotedName), targets);
      assert.deepEqual(await readMessages(url, 'ORDERS'), messagesAfterPublish);
      await publish(url, 1);
      for (const mirror of ['MIRROR', 'OTHER']) await waitForMirrorToCatchUp(mirror, 'ORDERS');
    } finally {
      for (const server of started.reverse()) await server?.stop();
      await cluster.stop();
    }
  };

  /**
   * Runs promotion and failback across a leaf node connection. The origin is in its own domain, and its mirror has the
   * same name.
   */
  const runCrossDomainScenario = async (version: string) => {
    const leafNodes = `127.0.0.1:${pickStablePort()}`;
    const originServer = await startNatsServer({
      version,
      domain: 'home',
      config: `leafnodes { listen: "${leafNodes}" }`,
    });
    const started = [originServer];
    try {
      const remote = `leafnodes { remotes: [{ url: "nats-leaf://${leafNodes}" }] }`;
      const mirrorServer = await startNatsServer({ version, domain: 'away', config: remote });
      started.push(mirrorServer);
      await withClient(originServer.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      const mirror = { name: 'ORDERS', external: { api: '$JS.home.API', deliver: '' } };
      await withClient(mirrorServer.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', mirror }));
      await publish(originServer.url, messageCount);
      const before = await readMessages(originServer.url, 'ORDERS');
      const waitForMirrorToCatchUp = () =>
        eventually(async () =>
          assert.deepEqual(
            await readMessages(mirrorServer.url, 'ORDERS'),
            await readMessages(originServer.url, 'ORDERS'),
          ),
        );
      await waitForMirrorToCatchUp();
      assert.equal((await inspect(mirrorServer.url, 'ORDERS')).hearsOrigin, true);
      originServer.signal('SIGKILL');
      await eventually(async () => assert.equal((await inspect(mirrorServer.url, 'ORDERS')).hearsOrigin, false));

      const inspected = await inspect(mirrorServer.url, 'ORDERS');
      const targets = { here: plainSettings(mirrorServer.url), folder: temp(`domains-${version}`) };
      await runSteps(buildPromotionSteps(inspected, 'ORDERS'), targets);
      await publish(mirrorServer.url, 2);
      const messagesAfterPublish = await readMessages(mirrorServer.url, 'ORDERS');
      assert.deepEqual(messagesAfterPublish.slice(0, messageCount), before);
      assert.equal(messagesAfterPublish.length, messageCount + 2);

      const restarted = await originServer.restart();
      started.push(restarted);
      await runSteps(buildFailbackSteps(inspected, 'ORDERS'), { ...targets, home: plainSettings(restarted.url) });
      assert.deepEqual(await readMessages(restarted.url, 'ORDERS'), messagesAfterPublish);
      await publish(restarted.url, 1);
      await waitForMirrorToCatchUp();
      assert.equal((await inspect(mirrorServer.url, 'ORDERS')).hearsOrigin, true);
    } finally {
      for (const server of started.reverse()) await server.stop();
    }
  };
});

eachServerTiered('promotion of the mirror of a deleted KV bucket', (server, version) => {
  const temp = useTempDir();

  it("produces a working bucket under the origin's name @versions", async () => {
    const { url } = server();
    await createSampleStreams(url);
    await withClient(url, async (_, jsm) => {
      // Without this setting, a mirror on server 2.9 omits purge markers but still reports that it is current.
      const rollupConfig = version === natsServerVersions[0] ? { allow_rollup_hdrs: true } : {};
      await jsm.streams.add({ name: 'STANDBY', mirror: { name: 'KV_settings' }, ...rollupConfig });
      const { messages: originMessageCount } = (await jsm.streams.info('KV_settings')).state;
      await eventually(async () =>
        assert.equal((await jsm.streams.info('STANDBY')).state.messages, originMessageCount),
      );
      await jsm.streams.delete('KV_settings');
    });
    const inspected = await inspect(url, 'STANDBY');
    assert.deepEqual([inspected.originIs, inspected.subjects], ['gone', ['$KV.settings.>']]);
    await runSteps(buildPromotionSteps(inspected, 'KV_settings'), { here: plainSettings(url), folder: temp('sets') });
    await withClient(url, async (nc) => {
      const bucket = await nc.jetstream().views.kv('settings');
      assert.equal((await bucket.get('colour'))?.string(), 'colour 5');
      await bucket.put('colour', 'blue');
      await bucket.purge('colour');
      // The mirror continues to serve reads and may lag briefly.
      await eventually(async () => assert.equal((await bucket.get('colour'))?.operation, 'PURGE'));
    });
  });
});
