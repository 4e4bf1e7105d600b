import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { findFirstSequenceSince } from '../../../src/engine/nats/api/streamIdentity';
import { useTempDir } from '../../support/disk/tempDir';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const version = newestVersion;
const metadata = { text: 'x'.repeat(100_000) };
const sharedAccounts = 'accounts { SYS { users [{ user: sys, password: sys }] } }\nsystem_account: SYS';

describe('a clustered hub behind a leaf node', () => {
  const folder = useTempDir();

  for (const [kind, isExtension] of [
    ['has its own domain', false],
    ["extends the hub's JetStream", true],
  ] as const) {
    it(`reports an offline stream as missing in a listing above max_payload if the leaf node ${kind}`, async () => {
      const config = (server: string) =>
        `server_tags: [${server}]\nleafnodes { listen: "127.0.0.1:-1", no_advertise: true }\n${sharedAccounts}`;
      const hub = await startCluster({ version, domain: 'hub', config });
      try {
        const names = Array.from({ length: 12 }, (_, id) => `S${id}`).sort();
        const secondTime = await withClient(hub.url, async (nc, jsm) => {
          const placementOn = (server: string) => ({ cluster: hub.name, tags: [server] });
          for (const name of names) await jsm.streams.add({ name, metadata, placement: placementOn('n1') });
          await jsm.streams.add({ name: 'LOST', placement: placementOn('n3') });
          await jsm.consumers.add('S0', { durable_name: 'C', ack_policy: AckPolicy.Explicit });
          for (let id = 0; id < 3; id += 1) await nc.jetstream().publish('S0', new Uint8Array(900_000));
          return (await nc.request('$JS.API.STREAM.MSG.GET.S0', '{"seq":2}')).json<{ message: { time: string } }>()
            .message.time;
        });
        const address = /leafnode connections on (\S+)/.exec(hub.servers[0]?.log() ?? '')?.[1] ?? '';
        const systemRemote = isExtension ? `, { url: "nats-leaf://sys:sys@${address}", account: SYS }` : '';
        const remotes = `leafnodes { remotes: [{ url: "nats-leaf://${address}" }${systemRemote}] }`;
        const domain = isExtension ? 'domain: hub, extension_hint: will_extend' : 'domain: edge';
        const jetstream = `jetstream { store_dir: ${JSON.stringify(folder(`store-${isExtension}`))}, ${domain} }`;
        const leafConfig = `server_name: edge\n${jetstream}\n${remotes}\n${sharedAccounts}`;
        await withNatsServer({ version, jetstream: false, config: leafConfig }, async (leaf) => {
          // A server that extends the cluster replies that streams do not exist until it has received the assignments.
          await eventually(() =>
            withClient(leaf.url, async (nc) => (await nc.jetstreamManager({ domain: 'hub' })).streams.info('LOST')),
          );
          await hub.servers[2]?.end();
          const settings = { ...plainSettings(leaf.url), apiPrefix: '$JS.hub.API' };
          await eventually(() =>
            withClient(leaf.url, async (nc) =>
              assert.doesNotMatch((await nc.request('$JS.hub.API.STREAM.NAMES')).string(), /"error"/),
            ),
          );
          const connection = await connectForRun(settings, new AbortController().signal);
          try {
            const api = await JetStreamApi.open(connection);
            const { streams, missing } = await api.listStreams();
            assert.deepEqual([streams.map((each) => each.config.name), missing], [names, ['LOST']]);
            assert.deepEqual(
              (await api.listConsumers('S0')).map(({ name }) => name),
              ['C'],
            );
            assert.equal(await findFirstSequenceSince(api, await api.streamInfo('S0'), secondTime), 2n);
          } finally {
            await connection.close();
            assert.doesNotMatch(leaf.log(), /maximum payload exceeded|Leafnode connection closed/i);
          }
        });
      } finally {
        await hub.stop();
      }
    });
  }
});
