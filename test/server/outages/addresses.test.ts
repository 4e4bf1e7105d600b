import assert from 'node:assert/strict';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import type { ConnectionSettings } from '../../../src/engine/model';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../support/disk/cleanUp';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import type { Relay } from '../../support/servers/network/relay';
import { interrupt, useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { createBigStream } from '../../support/streams/bigStream';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const version = newestVersion;
const hostOf = ({ url }: Relay) => new URL(url).host;
const settingsOf = (...relays: Relay[]): ConnectionSettings => ({
  ...plainSettings(relays[0]!.url),
  servers: relays.map(hostOf),
});

describe('the order of addresses', () => {
  const tool = useConfigurationTool();
  const link = useFlakyLink(version);
  const cleanUp = useCleanUp();
  const startRelays = (url: string, length: number) => Promise.all(Array.from({ length }, () => link.connect(url)));

  /** Connects through the first listed relay, and lets the server advertise the others. */
  async function connect(listed: Relay[], advertised: Relay[]) {
    // The client skips an address that it has dialed within 2 seconds, so it must notice the silence later.
    const options = { purpose: 'shared', pingIntervalMs: 800 } as const;
    const connection = cleanUp(await connectServer(settingsOf(...listed), options), (each) => each.close());
    listed[0]!.sendToClients(`INFO ${JSON.stringify({ connect_urls: advertised.map(hostOf) })}\r\n`);
    await eventually(() => assert.equal(connection.info.advertisedUrls, advertised.length));
    const awaitMoveTo = (relay: Relay) =>
      eventually(() => assert.ok(connection.isConnected && relay.sent > 0 && connection.server === hostOf(relay)));
    return { connection, awaitMoveTo };
  }

  it('starts with another listed address after a server has gone silent', async () => {
    const [first, second, advertised] = (await startRelays((await link.startServer()).url, 3)) as [Relay, Relay, Relay];
    const { awaitMoveTo } = await connect([first, second], [advertised]);
    advertised.switchOff();
    first.switchOff();
    await awaitMoveTo(second);
    assert.deepEqual([first.connections, advertised.connections], [1, 0]);
  });

  it('has the listed address again between the advertised ones, and reaches them all', async () => {
    const [listed, ...advertised] = (await startRelays((await link.startServer()).url, 4)) as [Relay, ...Relay[]];
    const { awaitMoveTo } = await connect([listed], advertised);
    for (const relay of [listed, ...advertised.slice(0, 2)]) relay.resetFor();
    await awaitMoveTo(advertised[2]!);
    assert.ok(listed.connections > 1);
    assert.deepEqual(
      advertised.map(({ connections }) => connections),
      [1, 1, 1],
    );
  });

  it('starts each connection of a repair with the address that worked last', async () => {
    const { url } = await link.startServer();
    const [first, second] = (await startRelays(url, 2)) as [Relay, Relay];
    await createBigStream(url, { name: 'BIG', megabytes: 0.1 });
    tool.select(`${first.url},${second.url}`);
    await tool.run(0, 'backup');
    await deleteStream(url, 'BIG');
    first.resetFor();
    const earlier = first.connections;
    await tool.run(0, 'repair', '--yes');
    assert.equal(first.connections - earlier, 1);
    assert.deepEqual(await withClient(url, (_, jsm) => jsm.streams.names().next()), ['BIG']);
  });

  /** Starts a cluster whose advertised addresses do not reply. */
  async function startHiddenCluster(size: number): Promise<Cluster> {
    const advertised = await startRelays((await link.startServer()).url, size);
    for (const relay of advertised) relay.switchOff();
    const config = (name: string) => `client_advertise: "${hostOf(advertised[Number(name.slice(1)) - 1]!)}"`;
    const cluster = cleanUp(await startCluster({ version, size, config }), (each) => each.stop());
    await createBigStream(cluster.url, { name: 'BIG', megabytes: 16, replicas: 3 });
    return cluster;
  }

  async function assertBackupSurvives(relays: Relay[], fault: () => unknown): Promise<void> {
    const request = backupRequest(settingsOf(...relays), tool.folder('sets'));
    const { result, messages } = await interrupt(relays[0]!, fault, () => runBackup(request));
    assert.equal(assessBackup(result).status, 'ok', messages.join('\n'));
  }

  it('lets a backup continue on the other listed servers after the connected one has lost power', async () => {
    const { servers } = await startHiddenCluster(3);
    const relays = await Promise.all(servers.map(({ url }) => link.connect(url)));
    await assertBackupSurvives(relays, () => {
      relays[0]!.switchOff();
      servers[0]!.signal('SIGSTOP');
    });
  });

  it('lets a backup survive a dropped link if five advertised addresses are unreachable', async () => {
    const relay = await link.connect((await startHiddenCluster(5)).url);
    await assertBackupSurvives([relay], () => relay.dropFor(3000));
  });
});
