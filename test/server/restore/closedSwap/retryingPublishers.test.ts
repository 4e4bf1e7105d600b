import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StoreCompression, type ConsumerConfig } from 'nats';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { usePublishers } from '../../../support/application/usePublishers';
import { backlog, describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { withNatsServer } from '../../../support/servers/natsServer';
import { hasArchiveV2, newestV1Version, newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { withClient } from '../../../support/streams/sampleStreams';

interface Kind {
  name: string;
  retention: RetentionPolicy;
  worker?: Partial<ConsumerConfig>;
  otherConsumers?: number;
}

/** The loss is a race, so several streams have interest retention. */
const kinds: Kind[] = [
  { name: 'LIMITS', retention: RetentionPolicy.Limits },
  { name: 'QUEUE', retention: RetentionPolicy.Workqueue },
  { name: 'INTEREST', retention: RetentionPolicy.Interest },
  { name: 'NOTICES', retention: RetentionPolicy.Interest },
  { name: 'EPHEMERAL', retention: RetentionPolicy.Interest, worker: { name: 'worker', inactive_threshold: 3600e9 } },
];

/** A V1 archive lacks a memory consumer, so it is created after the upload. It would not survive a restart. */
const memory = { retention: RetentionPolicy.Interest, worker: { durable_name: 'worker', mem_storage: true } };
const clusterKinds: Kind[] = [
  { name: 'MEMORY', ...memory, otherConsumers: 0 },
  { name: 'MIXED', ...memory, otherConsumers: 1 },
];

/** Creates each kind twice, because a cluster gets the V2 archive of a stream with durable consumers only if it is compressed. */
async function createStreams(url: string, streams: readonly Kind[]): Promise<string[]> {
  return await withClient(url, async (nc, jsm) => {
    const names: string[] = [];
    for (const { name: kind, retention, worker = { durable_name: 'worker' }, otherConsumers = 0 } of streams)
      for (const compression of [StoreCompression.None, StoreCompression.S2]) {
        const name = `${kind}_${compression}`;
        names.push(name);
        await jsm.streams.add({ name, subjects: [`${name}.*`], retention, compression });
        const addConsumer = (config: Partial<ConsumerConfig>, subject: string) =>
          jsm.consumers.add(name, {
            ...config,
            ack_policy: AckPolicy.Explicit,
            ack_wait: 2e9,
            filter_subject: `${name}.${subject}`,
          });
        // A server adds these consumers before `worker`, which widens the race.
        for (let index = 0; index < otherConsumers; index += 1)
          await addConsumer({ durable_name: `other${index}` }, `other${index}`);
        await addConsumer(worker, 'live');
        for (const payload of backlog) await nc.jetstream().publish(`${name}.live`, payload);
      }
    return names;
  });
}

for (const version of ['2.12.15', newestV1Version, newestVersion])
  for (const size of [1, 3])
    describe(`a plain restore under retrying publishers on ${describeServers(version, size)} @versions`, () => {
      const site = useSwapSite(version, size);
      const startPublishers = usePublishers();

      for (const source of hasArchiveV2(version) ? [newestV1Version, version] : [version])
        for (const replicas of new Set([1, size])) {
          const format = hasArchiveV2(source) ? 'V2' : 'V1';

          it(`loses no acknowledged message with num_replicas ${replicas} and ${format} archives`, async () => {
            const names = await withNatsServer({ version: source }, async ({ url }) => {
              // A slow 2.12 server can lose its election for an open upload and crash. See knownFaults.json.
              const canBeOpen = version !== '2.12.15' || replicas === 1;
              const streams = kinds
                .filter(({ retention }) => canBeOpen || retention === RetentionPolicy.Interest)
                .map((kind) => ({ ...kind, otherConsumers: replicas > 1 ? 0 : 5 }));
              const created = await createStreams(url, size > 1 ? [...streams, ...clusterKinds] : streams);
              await site.tool.run(0, 'backup', '--server', url, ...site.location());
              return created;
            });
            const publishers = await startPublishers(site.url(), names);
            await site.run(0, 'restore', '--replicas', String(replicas));
            const acknowledged = await publishers.finish();

            if (size === 1) await site.restart();
            const findLoss = async ([name, payloads]: [string, string[]]) => {
              if (replicas > 1)
                await withClient(site.url(), async (nc, jsm) => {
                  await moveLeader(nc, 'STREAM', name);
                  await moveLeader(nc, 'CONSUMER', `${name}.worker`);
                  // A replica whose catch-up has stalled counts no message for 5 s, which would end the drain.
                  await eventually(async () => {
                    const stream = await jsm.streams.info(name);
                    const worker = await jsm.consumers.info(name, 'worker');
                    const evidence = JSON.stringify({ state: stream.state, cluster: stream.cluster, worker });
                    assert.ok(worker.num_pending >= backlog.length + payloads.length, evidence);
                  });
                });
              const received = new Set(await drainConsumer(site.url(), name, 'worker'));
              const lost = [...backlog, ...payloads].filter((payload) => !received.has(payload));
              return lost.length === 0 ? [] : `${name} lost ${lost.length} messages, from ${lost[0]} on`;
            };
            assert.deepEqual((await Promise.all([...acknowledged].map(findLoss))).flat(), []);
            assert.deepEqual(await site.listStreams(), names.toSorted());
          });
        }
    });
