import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { plainSettings } from '../../support/engine/engineRun';
import { startCluster } from '../../support/servers/cluster';
import { newestV1Version } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a consumer whose only server is offline', () => {
  it('is reported once as missing, even though the server response also has an unnamed entry for it', async () => {
    const cluster = await startCluster({ version: newestV1Version });
    try {
      const [onlineConsumers, offlineConsumers] = await withClient(cluster.url, async (_, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: 3 });
        const names: { there: string[]; gone: string[] } = { there: [], gone: [] };
        // The servers choose the placement, so add consumers until at least one is on n3 and one is on another server.
        for (let id = 0; names.gone.length === 0 || names.there.length === 0; id += 1) {
          const config = { durable_name: `C${id}`, ack_policy: AckPolicy.Explicit, num_replicas: 1 };
          const { name, cluster: group } = await jsm.consumers.add('ORDERS', config);
          names[group?.leader === 'n3' ? 'gone' : 'there'].push(name);
        }
        return [names.there, names.gone];
      });
      await cluster.servers[2]?.end();
      const api = await JetStreamApi.open(
        await connectForRun(plainSettings(cluster.url), new AbortController().signal),
      );
      const { consumers, missing } = await api.readConsumerListing('ORDERS').finally(() => api.connection.close());
      assert.deepEqual([consumers.map(({ name }) => name), missing], [onlineConsumers.sort(), offlineConsumers.sort()]);
    } finally {
      await cluster.stop();
    }
  });
});
