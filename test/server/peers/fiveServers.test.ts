import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { planStreamRemoval } from '../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { removePeer } from '../../../src/engine/jobs/recovery/peers/removePeer';
import { removeServer } from '../../../src/engine/jobs/recovery/peers/removeServer';
import type { RecoveryReport } from '../../../src/engine/results/recoveryResults';
import { finishRun } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { AccountCluster, messagesPerStream } from '../../support/servers/accountCluster';
import { natsServerVersions } from '../../support/servers/tools';

describe('peer removal in a five-server cluster', () => {
  let cluster: AccountCluster;
  before(async () => {
    cluster = await AccountCluster.start(natsServerVersions[1] ?? '', 5);
  });
  after(() => cluster.stop());

  const formatStreamStatuses = ({ streams }: RecoveryReport) =>
    streams.map(({ name, verdict }) => `${name} ${verdict}`).join(', ');
  const awaitStatuses = (expected: string) =>
    eventually(async () => {
      const report = await cluster.assess();
      assert.equal(formatStreamStatuses(report), expected, JSON.stringify(report.streams, undefined, 1));
      return report;
    });

  it('re-replicates a stream if a spare server exists, and otherwise keeps it available on its remaining replicas', async () => {
    const { settings, systemSettings } = cluster;
    const serverNames = ['n1', 'n2', 'n3', 'n4', 'n5'];
    await cluster.createStream('FIVE', serverNames);
    await cluster.createStream('THREE', serverNames.slice(0, 3));
    const healthy = await awaitStatuses('FIVE healthy, THREE healthy');
    // Choose a server that has a replica of both streams and that the test is not connected to.
    const peers = healthy.streams.find(({ name }) => name === 'THREE')?.peers ?? [];
    const lostServer = peers.find(({ server }) => server !== 'n1')?.server ?? '';
    cluster.server(lostServer).signal('SIGKILL');
    rmSync(cluster.server(lostServer).storeDirectory, { recursive: true, force: true });

    const report = await awaitStatuses('FIVE noFreeServer, THREE waitsForPeerRemoval');
    const streams = planStreamRemoval(report, { streams: ['FIVE', 'THREE'], peer: lostServer });
    assert.match(streams[0]?.error?.message ?? '', /no other server can replace it/);
    const peerRemovalResult = (
      await finishRun((ctx) => removePeer({ settings, peer: lostServer, streams: streams.slice(1) }, ctx))
    ).result;
    assert.deepEqual(peerRemovalResult.streams, [{ name: 'THREE', outcome: 'current', replicas: 3, current: 3 }]);

    const plan = await cluster.planRemoval(lostServer);
    assert.deepEqual([plan.atStake, plan.shrunk], [[], ['FIVE']]);
    const removed = (await finishRun((ctx) => removeServer({ settings, systemSettings, plan }, ctx))).result;
    assert.deepEqual(
      removed.streams.map(({ name, outcome, current }) => `${name} ${outcome} ${current}`),
      ['FIVE waiting 4'],
    );
    for (const name of ['FIVE', 'THREE']) assert.equal(await cluster.readMessageCount(name), messagesPerStream);
  });
});
