import assert from 'node:assert/strict';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { startRelay, type Relay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

/** Route protocol message with which a server announces its subscription to the chunks of a restore. */
const interestPattern = /RS\+ \S+ \$JS\.SNAPSHOT\.RESTORE\.(\w+)\.\w/;

for (const version of natsServerVersions) {
  describe(`a restore whose subject interest reaches the connected server late, on nats-server ${version}`, () => {
    const folder = useTempDir();
    const relays: Relay[] = [];
    let cluster: Cluster;
    const delayedStreams = new Set<string>();
    const getInterestDelayMs = (bytes: Buffer) => {
      const stream = interestPattern.exec(bytes.toString('latin1'))?.[1];
      if (stream === undefined) return 0;
      delayedStreams.add(stream);
      return 300;
    };

    before(async () => {
      const routeVia = async (target: string) => {
        const relay = await startRelay({ target, late: getInterestDelayMs });
        relays.push(relay);
        return new URL(relay.url).host;
      };
      cluster = await startCluster({ version, size: 2, config: (server) => `server_tags: [${server}]`, routeVia });
    });
    after(async () => {
      await Promise.all(relays.map((relay) => relay.cut()));
      await cluster.stop();
    });

    /** Asserts that a stream on the second server can be restored through the first. */
    async function assertRestored(name: string): Promise<void> {
      const hostingServerUrl = cluster.servers[1]?.url ?? '';
      const set = await withClient(hostingServerUrl, async (nc, jsm) => {
        await jsm.streams.add({ name, subjects: [name], placement: { cluster: cluster.name, tags: ['n2'] } });
        await nc.jetstream().publish(name, 'one');
        const { result } = await runBackup(
          backupRequest(plainSettings(hostingServerUrl), folder(name), { streams: [name] }),
        );
        await jsm.streams.delete(name);
        return result.directory ?? '';
      });
      const [restored] = (await runRestore(restoreRequest(plainSettings(cluster.url), set))).result.streams;
      assert.equal(restored?.outcome, 'restored', restored?.error?.message);
      assert.equal(restored.compared, 'equal');
      assert.ok(delayedStreams.has(name), 'the interest was not seen on any route');
    }

    it('waits until the server can receive its chunks', () => assertRestored('ALONE'));

    it('succeeds if another subscriber suppresses the no-responders status', () =>
      withClient(cluster.url, async (nc) => {
        nc.subscribe('$JS.SNAPSHOT.>');
        await nc.flush();
        await assertRestored('OVERHEARD');
      }));
  });
}
