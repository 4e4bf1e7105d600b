import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StorageType } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { startCluster } from '../../support/servers/cluster';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

for (const version of natsServerVersions)
  describe(`the backup of a healthy account on nats-server ${version}`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);
    const cleanUp = useCleanUp();

    it('suspects no queue after a cluster server with a memory stream restarts @versions', async () => {
      const { servers, url } = cleanUp(await startCluster({ version }), (each) => each.stop());
      site.server = servers[0] ?? assert.fail();
      writeContextFiles(site.folder, { prod: { url } });
      await site.create('CACHE', 5, { storage: StorageType.Memory });
      await site.create('JOBS', 5, { retention: RetentionPolicy.Workqueue, num_replicas: 3 });
      await site.addConsumer('JOBS');
      await site.backUp();
      await site.drain('JOBS');
      await site.publish('JOBS', 2);
      const { cluster } = await withClient(url, (_, jsm) => jsm.streams.info('CACHE'));
      const host = servers[Number(cluster?.leader?.slice(1)) - 1] ?? assert.fail();
      await host.end();
      cleanUp(await host.restart(), (each) => each.stop());
      await eventually(async () => assert.deepEqual(await site.countMessages(), { CACHE: 0, JOBS: 2 }));
      assert.doesNotMatch(await site.run(0, 'backup', '--expect-resets', 'CACHE'), /JOBS.*lost/);
      assert.doesNotMatch(await site.run(0, 'status'), /JOBS.*lost/);
    });

    it('raises no alarm for an idle interest stream whose last message no consumer wanted @versions', async () => {
      await site.create('NEWS', 0, { retention: RetentionPolicy.Interest, subjects: ['wanted', 'unwanted'] });
      await withClient(site.server.url, async (connection, jsm) => {
        const consumer = { durable_name: 'worker', ack_policy: AckPolicy.Explicit, filter_subject: 'wanted' };
        await jsm.consumers.add('NEWS', consumer);
        // The server gives a skipped sequence the time of a coarse clock, which is usually before the previous message.
        await Promise.all(['wanted', 'unwanted'].map((subject) => connection.jetstream().publish(subject)));
      });
      await site.backUp();
      assert.doesNotMatch(await site.run(0, 'backup'), /lost/);
      await site.run(0, 'status');
    });
  });
