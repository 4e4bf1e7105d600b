import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpAll, runDrill, streamOf } from '../../support/engine/drillRun';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createRichStreams } from '../../support/streams/richStreams';
import { createSampleStreams, withClient } from '../../support/streams/sampleStreams';

eachCluster('a drill of replicated streams', (cluster, version) => {
  const folder = useTempDir();

  it('passes on a standalone server, with the consumers that the snapshot may omit', async () => {
    await withClient(cluster().url, async (nc, jsm) => {
      for (const [name, retention] of [
        ['LOG', RetentionPolicy.Limits] as const,
        ['JOBS', RetentionPolicy.Workqueue] as const,
      ]) {
        await jsm.streams.add({ name, retention, num_replicas: 3, placement: { cluster: cluster().name, tags: [] } });
        await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit, num_replicas: 3 });
        for (let index = 0; index < 20; index++) await nc.jetstream().publish(name, `message ${index}`);
      }
      for (const name of ['a', 'b', 'c'])
        await jsm.consumers.add('LOG', { durable_name: name, ack_policy: AckPolicy.Explicit, num_replicas: 1 });
    });
    const result = await runDrill(await backUpAll(cluster().url, folder()), version);
    assert.deepEqual(
      result.streams.map(({ outcome, comparedMessages, actual }) => [outcome, comparedMessages, actual?.consumers]),
      [
        ['passed', 20, 1],
        ['passed', 20, 4],
      ],
      JSON.stringify(result.streams),
    );
  });
});

eachServer('a drill of streams that use every setting', (server, version) => {
  const folder = useTempDir();

  it('passes on their own version and on the newest @versions', async () => {
    await createSampleStreams(server().url);
    await withClient(server().url, (nc) => createRichStreams(nc, minorVersionOf(version)));
    const set = await backUpAll(server().url, folder());
    for (const target of new Set([version, natsServerVersions.at(-1) ?? ''])) {
      const result = await runDrill(set, target, { exclude: ['QUEUE'] });
      assert.deepEqual(
        result.streams.filter(({ outcome }) => outcome !== 'passed'),
        [],
      );
      assert.equal(streamOf(result, 'ORDERS').comparedMessages, 500);
    }
  });
});
