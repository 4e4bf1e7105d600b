import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, RetentionPolicy, StoreCompression } from 'nats';
import { inParallel } from '../../../../src/engine/util/async/inParallel';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { assertReceived } from '../../../support/application/ledger';
import { swapSteps } from '../../../support/application/useSwapSite';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { withClient } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';

const version = newestVersion;
/** The upload lasts until the cluster has this age, because its servers check for orphans after 30 seconds. */
const uploadEndMs = 40_000;

describe(`an upload that is running 30 seconds after the start of a cluster of nats-server ${version}`, () => {
  const tool = useConfigurationTool();
  const payloads = Array.from({ length: 4000 }, () => randomBytes(1500).toString('base64'));
  let cluster: Cluster;
  let relay: Relay;
  afterEach(async () => {
    await relay.cut();
    await cluster.stop();
  });

  for (const [compression, uploads] of [
    [StoreCompression.None, 1],
    [StoreCompression.S2, 2],
  ] as const)
    for (const command of ['restore', 'repair'])
      it(`keeps the consumer and the messages of an interest stream in a ${command}, with compression ${compression}${matrixUnless(command === 'restore' || uploads > 1)}`, async () => {
        cluster = await startCluster({ version });
        await withClient(cluster.url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'ORDERS', retention: RetentionPolicy.Interest, num_replicas: 3, compression });
          await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
          await inParallel(payloads, 100, (payload) => nc.jetstream().publish('ORDERS', payload));
        });
        tool.select(cluster.url);
        await tool.run(0, 'backup');
        await cluster.stop();

        const endTime = performance.now() + uploadEndMs;
        cluster = await startCluster({ version });
        let requestCount = 0;
        const late = (bytes: Buffer) => {
          if (swapSteps['before the upload'].test(String(bytes))) requestCount += 1;
          return performance.now() < endTime ? Math.floor(bytes.length / 150) : 0;
        };
        relay = await startRelay({ target: new URL(cluster.url).host, late });
        tool.select(relay.url);
        await tool.run(0, command, '--stream', 'ORDERS', '--yes');
        assert.equal(requestCount, uploads);
        await withClient(cluster.url, async (nc, jsm) => {
          await moveLeader(nc, 'CONSUMER', 'ORDERS.worker');
          // After a plain restore, the new leader's server can count as current before it has copied a message.
          await eventually(async () =>
            assert.equal((await jsm.consumers.info('ORDERS', 'worker')).num_pending, payloads.length),
          );
        });
        assertReceived('worker', await drainConsumer(cluster.url, 'ORDERS', 'worker'), { payloads });
      });
});
