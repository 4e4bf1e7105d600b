import assert from 'node:assert/strict';
import { AckPolicy, type StreamConfig } from 'nats';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { failBackSteps, promotionSteps } from '../../../src/engine/jobs/recovery/promotionSteps';
import { inspectMirror } from '../../../src/engine/jobs/promote/inspectMirror';
import type { SeenMirror } from '../../../src/engine/results/recoveryResults';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { runSteps } from '../../support/engine/runSteps';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { startNatsServer } from '../../support/servers/natsServer';
import { pickStablePort } from '../../support/servers/stablePort';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, readStream, withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const messages = 20;
const worker = { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit };

const inspect = async (url: string, stream: string): Promise<SeenMirror> =>
  (await finishRun(inspectMirror({ settings: plainSettings(url), stream }, neverAborted))).result;
const read = async (url: string, stream: string) => (await readStream(url, stream)).messages;
const publish = (url: string, count: number) =>
  withClient(url, async (nc) => {
    for (let id = 1; id <= count; id += 1) {
      // If the stream is on another server, its subject takes a moment to propagate to this one.
      await eventually(() => nc.jetstream().publish(`orders.${id}`, `message ${id}`));
    }
  });

/** Counts the stream list requests that one inspection of the mirror sends. */
const listingsOf = (url: string) =>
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

  it('is promoted under its own name after its lost origin is deleted', () => inCluster(older, 'MIRROR'));

  // Run the scenarios concurrently, because they mostly wait for unresponsive servers.
  it('replaces the origin without losing messages, in a cluster and across domains @full', async () => {
    await Promise.all([
      inCluster(oldest, 'ORDERS'),
      inCluster(newest, 'ORDERS'),
      ...natsServerVersions.map(acrossDomains),
    ]);
  });

  /**
   * Runs promotion and failback in a cluster.
   *
   * @param promotedName Name under which the mirror is promoted.
   */
  const inCluster = async (version: string, as: string) => {
    const cluster = await startCluster({ version, small: ['n3'], config: (server) => `server_tags: [${server}]` });
    const { url } = cluster;
    const [, , third] = cluster.servers;
    const started = [third];
    try {
      const targets = { here: plainSettings(url), folder: temp(version) };
      const createStream = (config: Partial<StreamConfig> & { name: string }, tag: string) =>
        withClient(url, async (_, jsm) => {
          await jsm.streams.add({ ...config, placement: { cluster: cluster.name, tags: [tag] } });
          const noPlacement: object = { placement: undefined };
          await jsm.streams.update(config.name, { ...config, ...noPlacement });
        });
      const hasAll = (reader: string, origin: string) =>
        eventually(async () => assert.deepEqual(await read(url, reader), await read(url, origin)));

      await createStream({ name: 'ORDERS', subjects: ['orders.>'] }, 'n3');
      await createStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } }, 'n1');
      await createStream({ name: 'OTHER', mirror: { name: 'ORDERS' } }, 'n2');
      await publish(url, messages);
      for (const mirror of ['MIRROR', 'OTHER']) await hasAll(mirror, 'ORDERS');
      await withClient(url, (_, jsm) => jsm.consumers.add('ORDERS', worker));
      const files = temp(`files-${version}`);
      await finishRun(
        backupConfiguration({ settings: targets.here, directory: files, streams: ['ORDERS'] }, neverAborted),
      );
      const before = await read(url, 'ORDERS');
      third?.signal('SIGKILL');
      // Retry, because the killed server may have been the meta leader.
      const inspected = await eventually(async () => {
        const mirror = await inspect(url, 'MIRROR');
        assert.equal(mirror.originIs, 'lost');
        return mirror;
      });
      assert.deepEqual([inspected.subjects, inspected.lag, inspected.lastSeq], [['orders.>'], 0, String(messages)]);
      assert.equal(await listingsOf(url), 1, 'each listing waits seconds for the lost stream');

      await runSteps(promotionSteps(inspected, as), { ...targets, files });
      if (as === 'ORDERS') {
        const { num_pending: pending } = await withClient(url, (_, jsm) => jsm.consumers.info(as, 'WORKER'));
        assert.equal(pending, messages);
      }
      await publish(url, 2);
      const grown = await read(url, as);
      assert.deepEqual(grown.slice(0, messages), before);
      assert.equal(grown.length, messages + 2);
      // The origin's old data stays deleted even if its server comes back.
      if (as === 'MIRROR') started.push(await third?.restart());
      await runSteps(failBackSteps(inspected, as), targets);
      assert.deepEqual(await read(url, 'ORDERS'), grown);
      await publish(url, 1);
      for (const mirror of ['MIRROR', 'OTHER']) await hasAll(mirror, 'ORDERS');
    } finally {
      for (const server of started.reverse()) await server?.stop();
      await cluster.stop();
    }
  };

  /**
   * Runs promotion and failback across a leaf node connection. The origin is in its own domain, and its mirror has the
   * same name.
   */
  const acrossDomains = async (version: string) => {
    const leafNodes = `127.0.0.1:${pickStablePort()}`;
    const home = await startNatsServer({ version, domain: 'home', config: `leafnodes { listen: "${leafNodes}" }` });
    const started = [home];
    try {
      const remote = `leafnodes { remotes: [{ url: "nats-leaf://${leafNodes}" }] }`;
      const away = await startNatsServer({ version, domain: 'away', config: remote });
      started.push(away);
      await withClient(home.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      const mirror = { name: 'ORDERS', external: { api: '$JS.home.API', deliver: '' } };
      await withClient(away.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', mirror }));
      await publish(home.url, messages);
      const before = await read(home.url, 'ORDERS');
      const hasAll = () =>
        eventually(async () => assert.deepEqual(await read(away.url, 'ORDERS'), await read(home.url, 'ORDERS')));
      await hasAll();
      assert.equal((await inspect(away.url, 'ORDERS')).hearsOrigin, true);
      home.signal('SIGKILL');
      await eventually(async () => assert.equal((await inspect(away.url, 'ORDERS')).hearsOrigin, false));

      const inspected = await inspect(away.url, 'ORDERS');
      const targets = { here: plainSettings(away.url), folder: temp(`domains-${version}`) };
      await runSteps(promotionSteps(inspected, 'ORDERS'), targets);
      await publish(away.url, 2);
      const grown = await read(away.url, 'ORDERS');
      assert.deepEqual(grown.slice(0, messages), before);
      assert.equal(grown.length, messages + 2);

      const restarted = await home.restart();
      started.push(restarted);
      await runSteps(failBackSteps(inspected, 'ORDERS'), { ...targets, home: plainSettings(restarted.url) });
      assert.deepEqual(await read(restarted.url, 'ORDERS'), grown);
      await publish(restarted.url, 1);
      await hasAll();
      assert.equal((await inspect(away.url, 'ORDERS')).hearsOrigin, true);
    } finally {
      for (const server of started.reverse()) await server.stop();
    }
  };
});

eachServerTiered('promotion of the mirror of a deleted KV bucket', (server, version) => {
  const temp = useTempDir();

  it("produces a working bucket under the origin's name", async () => {
    const { url } = server();
    await createSampleStreams(url);
    await withClient(url, async (_, jsm) => {
      // Without this setting, a mirror on server 2.9 omits purge markers but still reports that it is current.
      const allowed = version === natsServerVersions[0] ? { allow_rollup_hdrs: true } : {};
      await jsm.streams.add({ name: 'STANDBY', mirror: { name: 'KV_settings' }, ...allowed });
      const { messages: all } = (await jsm.streams.info('KV_settings')).state;
      await eventually(async () => assert.equal((await jsm.streams.info('STANDBY')).state.messages, all));
      await jsm.streams.delete('KV_settings');
    });
    const inspected = await inspect(url, 'STANDBY');
    assert.deepEqual([inspected.originIs, inspected.subjects], ['gone', ['$KV.settings.>']]);
    await runSteps(promotionSteps(inspected, 'KV_settings'), { here: plainSettings(url), folder: temp('sets') });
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
