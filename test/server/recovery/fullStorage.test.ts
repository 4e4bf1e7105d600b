import assert from 'node:assert/strict';
import { assessRisks } from '../../../src/engine/jobs/recovery/risks/assessRisks';
import { buildRunbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { Deployment } from '../../support/servers/deployment';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { fillStorage } from '../../support/streams/fillStorage';

for (const version of [newestV1Version, newestVersion])
  describe(`the assessment of a replicated stream that has filled max_file_store on nats-server ${version}`, () => {
    const cleanUp = useCleanUp();

    it('asks for an action until the servers restart with a higher limit', async () => {
      const options = { version, clusters: { east: ['n1', 'n2', 'n3'] }, jetstream: 'max_file_store: 2MB' };
      const site = cleanUp(await Deployment.start(options), (each) => each.stop());
      await fillStorage(site);

      const reports = await Promise.all([site.assess(), site.assess({}, false)]);
      for (const report of reports) {
        assert.deepEqual([report.streams[0]?.verdict, assessRisks(report).status], ['noLeader', 'degraded']);
        assert.match(report.streams[0]?.why ?? '', /storage is full \(max_file_store\)/);
        assert.deepEqual(
          (await buildRunbook(report)).steps.map(({ kind }) => kind),
          ['regainLeader'],
        );
      }

      options.jetstream = 'max_file_store: 20MB';
      for (const name of options.clusters.east) await site.startServer(name);
      assert.ok((await site.waitUntilReplicated('ORDERS', 3)) >= 20);
      await eventually(async () => assert.equal((await site.assess()).streams[0]?.verdict, 'healthy'));
    });
  });
