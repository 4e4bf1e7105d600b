import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { ChangingApplication, type Commit } from '../../../support/application/changingApplication';
import { rejectionsOf, useConfigurationRuns } from '../../../support/engine/configurationRun';
import { plainSettings } from '../../../support/engine/engineRun';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { connectTestClient } from '../../../support/servers/testClient';
import { natsServerVersions } from '../../../support/servers/tools';

/** The server places a consumer at random, and only one that is not on the remaining server is at risk. */
const streamCount = 8;

for (const version of natsServerVersions.slice(-2)) {
  describe(`consumers with one replica and no file on a cluster of nats-server ${version} @versions`, () => {
    let cluster: Cluster;
    let client: NatsConnection;
    before(async () => {
      cluster = await startCluster({ version, config: (name) => `server_tags: [${name}]` });
      client = await connectTestClient({ servers: cluster.url });
    });
    const runs = useConfigurationRuns(() => plainSettings(cluster.url));
    after(async () => {
      await client.close();
      await cluster.stop();
    });

    async function changeStreams(prefix: string, change: object): Promise<void> {
      const changeStream = async (name: string) => {
        const stream = { name, subjects: [name], num_replicas: 3 };
        const settings = { ack_policy: 'explicit', ack_wait: 15e9, num_replicas: 1 };
        const consumers = Object.fromEntries(
          ['worker', 'idle'].map((each) => [each, { ...settings, durable_name: each }]),
        );
        await runs.change(stream, ...Object.values(consumers));
        const application = await ChangingApplication.start(client, { stream, consumers } satisfies Commit);
        await application.stop();
        await runs.change({ ...stream, ...change });
        assert.deepEqual(await application.listFaults(), []);
        for (const { config } of await runs.api.listConsumers(name))
          assert.deepEqual([config.num_replicas, JSON.stringify(config).includes('unfinished')], [1, false]);
      };
      await Promise.all(Array.from({ length: streamCount }, (_, index) => changeStream(prefix + index)));
    }

    it('keep their unacknowledged messages in a scale-down', () => changeStreams('DOWN', { num_replicas: 1 }));

    if (!serverRules(version).retentionUpdateScalesConsumers)
      it('prevent interest retention if they are not durable', async () => {
        const stream = { name: 'NAMED', num_replicas: 3 };
        await runs.change(stream);
        await runs.api.createConsumer('NAMED', { name: 'reader', num_replicas: 1, inactive_threshold: 600e9 });
        assert.match(rejectionsOf(await runs.plan({ ...stream, retention: 'interest' })), /not durable: reader/);
      });

    it('move with their stream after its scale-down', () =>
      changeStreams('MOVED', { num_replicas: 1, placement: { tags: ['n3'] } }));
  });
}
