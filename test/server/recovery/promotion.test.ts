import assert from 'node:assert/strict';
import { AckPolicy, type StreamConfig } from 'nats';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { failBackSteps, promotionSteps } from '../../../src/engine/jobs/recovery/promotionSteps';
import { lookAtMirror } from '../../../src/engine/jobs/replace/lookAtMirror';
import type { SeenMirror } from '../../../src/engine/recoveryResults';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { runSteps } from '../../support/engine/runSteps';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { startNatsServer } from '../../support/servers/natsServer';
import { steadyPort } from '../../support/servers/steadyPort';
import { natsServerVersions } from '../../support/servers/tools';
import { makeSampleStreams, readStream, withClient } from '../../support/streams/sampleStreams';

const never = new AbortController().signal;
const messages = 20;
const worker = { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit };

const look = async (url: string, stream: string): Promise<SeenMirror> =>
  (await finishRun(lookAtMirror({ settings: plainSettings(url), stream }, never))).result;
const read = async (url: string, stream: string) => (await readStream(url, stream)).messages;
const publish = (url: string, count: number) =>
  withClient(url, async (nc) => {
    for (let id = 1; id <= count; id += 1) {
      // Where the stream is on another server, its subject takes a moment to be known here.
      await eventually(() => nc.jetstream().publish(`orders.${id}`, `message ${id}`));
    }
  });

/** How often the server is asked for one listing of the streams. */
const listingsOf = (url: string) =>
  withClient(url, async (nc) => {
    let count = 0;
    nc.subscribe('$JS.API.STREAM.LIST', { callback: () => (count += 1) });
    await nc.flush();
    await look(url, 'MIRROR');
    await nc.flush();
    return count;
  });

describe('the mirror of a stream whose servers are gone', () => {
  const temp = useTempDir();
  const [oldest = '', older = '', newest = ''] = natsServerVersions;

  // Side by side: most of it is waiting for servers that do not answer.
  it('takes its place in the cluster, with every message', async () => {
    await Promise.all([
      inCluster(oldest, 'ORDERS'),
      inCluster(older, 'MIRROR'),
      inCluster(newest, 'ORDERS'),
      ...natsServerVersions.map(acrossDomains),
    ]);
  });

  /** @param as the name under which it goes on */
  const inCluster = async (version: string, as: string) => {
    const cluster = await startCluster({ version, small: ['n3'], config: (server) => `server_tags: [${server}]` });
    const { url } = cluster;
    const [, , third] = cluster.servers;
    const started = [third];
    try {
      const places = { here: plainSettings(url), folder: temp(version) };
      const make = (config: Partial<StreamConfig> & { name: string }, tag: string) =>
        withClient(url, async (_, jsm) => {
          await jsm.streams.add({ ...config, placement: { cluster: cluster.name, tags: [tag] } });
          const anywhere: object = { placement: undefined };
          await jsm.streams.update(config.name, { ...config, ...anywhere });
        });
      const hasAll = (reader: string, of: string) =>
        eventually(async () => assert.deepEqual(await read(url, reader), await read(url, of)));

      await make({ name: 'ORDERS', subjects: ['orders.>'] }, 'n3');
      await make({ name: 'MIRROR', mirror: { name: 'ORDERS' } }, 'n1');
      await make({ name: 'OTHER', mirror: { name: 'ORDERS' } }, 'n2');
      await publish(url, messages);
      for (const mirror of ['MIRROR', 'OTHER']) await hasAll(mirror, 'ORDERS');
      await withClient(url, (_, jsm) => jsm.consumers.add('ORDERS', worker));
      const files = temp(`files-${version}`);
      await finishRun(backupConfiguration({ settings: places.here, directory: files, streams: ['ORDERS'] }, never));
      const before = await read(url, 'ORDERS');
      third?.signal('SIGKILL');
      // It may have led the others.
      const seen = await eventually(async () => {
        const mirror = await look(url, 'MIRROR');
        assert.equal(mirror.originIs, 'lost');
        return mirror;
      });
      assert.deepEqual([seen.subjects, seen.lag, seen.lastSeq], [['orders.>'], 0, String(messages)]);
      assert.equal(await listingsOf(url), 1, 'a server waits seconds for what is lost, each time');

      await runSteps(promotionSteps(seen, as), { ...places, files });
      if (as === 'ORDERS') {
        const { num_pending: pending } = await withClient(url, (_, jsm) => jsm.consumers.info(as, 'WORKER'));
        assert.equal(pending, messages);
      }
      await publish(url, 2);
      const grown = await read(url, as);
      assert.deepEqual(grown.slice(0, messages), before);
      assert.equal(grown.length, messages + 2);
      // What its servers had is gone also where they come back.
      if (as === 'MIRROR') started.push(await third?.again());
      await runSteps(failBackSteps(seen, as), places);
      assert.deepEqual(await read(url, 'ORDERS'), grown);
      await publish(url, 1);
      for (const mirror of ['MIRROR', 'OTHER']) await hasAll(mirror, 'ORDERS');
    } finally {
      for (const server of started.reverse()) await server?.stop();
      await cluster.stop();
    }
  };

  /** The stream is behind a leaf node, in a domain of its own, and its mirror has the same name. */
  const acrossDomains = async (version: string) => {
    const leafNodes = `127.0.0.1:${steadyPort()}`;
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
      assert.equal((await look(away.url, 'ORDERS')).hearsOrigin, true);
      home.signal('SIGKILL');
      await eventually(async () => assert.equal((await look(away.url, 'ORDERS')).hearsOrigin, false));

      const seen = await look(away.url, 'ORDERS');
      const places = { here: plainSettings(away.url), folder: temp(`domains-${version}`) };
      await runSteps(promotionSteps(seen, 'ORDERS'), places);
      await publish(away.url, 2);
      const grown = await read(away.url, 'ORDERS');
      assert.deepEqual(grown.slice(0, messages), before);
      assert.equal(grown.length, messages + 2);

      const back = await home.again();
      started.push(back);
      await runSteps(failBackSteps(seen, 'ORDERS'), { ...places, home: plainSettings(back.url) });
      assert.deepEqual(await read(back.url, 'ORDERS'), grown);
      await publish(back.url, 1);
      await hasAll();
      assert.equal((await look(away.url, 'ORDERS')).hearsOrigin, true);
    } finally {
      for (const server of started.reverse()) await server.stop();
    }
  };
});

eachServer('the mirror of a bucket that is gone', (server, version) => {
  const temp = useTempDir();

  it('is a bucket for its clients once it has the name', async () => {
    const { url } = server();
    await makeSampleStreams(url);
    await withClient(url, async (_, jsm) => {
      // Without it a mirror of server 2.9 leaves out what was purged, and calls itself current.
      const allowed = version === natsServerVersions[0] ? { allow_rollup_hdrs: true } : {};
      await jsm.streams.add({ name: 'STANDBY', mirror: { name: 'KV_settings' }, ...allowed });
      const { messages: all } = (await jsm.streams.info('KV_settings')).state;
      await eventually(async () => assert.equal((await jsm.streams.info('STANDBY')).state.messages, all));
      await jsm.streams.delete('KV_settings');
    });
    const seen = await look(url, 'STANDBY');
    assert.deepEqual([seen.originIs, seen.subjects], ['gone', ['$KV.settings.>']]);
    await runSteps(promotionSteps(seen, 'KV_settings'), { here: plainSettings(url), folder: temp('sets') });
    await withClient(url, async (nc) => {
      const bucket = await nc.jetstream().views.kv('settings');
      assert.equal((await bucket.get('colour'))?.string(), 'colour 5');
      await bucket.put('colour', 'blue');
      await bucket.purge('colour');
      // The mirror goes on answering reads, and may be a moment behind.
      await eventually(async () => assert.equal((await bucket.get('colour'))?.operation, 'PURGE'));
    });
  });
});
