import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { eachCluster } from '../../support/servers/cluster';
import { consume, createConsumer } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

eachCluster('an erasure in replicated streams', (cluster) => {
  const tool = useConfigurationTool();

  for (const retention of [RetentionPolicy.Limits, RetentionPolicy.Workqueue])
    it(`leaves a consumer the other messages after a replace from a rewritten copy, with ${retention} retention`, async () => {
      const { url } = cluster();
      const name = `PAY_${retention}`;
      const backUp = () => tool.runWithJson<{ directory: string }>(0, 'backup', '--stream', name);
      tool.select(url);
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name, subjects: [`${name}.>`], num_replicas: 3, retention });
        for (let seq = 1; seq <= 12; seq++) await nc.jetstream().publish(`${name}.${seq % 3 === 0 ? 'c7' : 'c8'}`);
      });
      await createConsumer(url, name, 'billing');
      await consume(url, name, 'billing', 4);
      const { directory } = (await backUp()).result;
      await withClient(url, (_, jsm) => jsm.streams.purge(name, { filter: `${name}.c7` }));
      await backUp();
      await tool.run(0, 'forget', '--stream', name, '--subject', `${name}.c7`, '--yes', '--confirm', name);
      await tool.run(0, 'copy', '--all', 'new');
      for (const source of [directory, directory.replace('jetstream-backups', 'new')]) {
        await tool.run(0, 'restore', source, '--existing', 'replace', '--confirm', name, '--yes');
        assert.deepEqual(await consume(url, name, 'billing', 5), [5, 7, 8, 10, 11]);
        const { state } = await withClient(url, (_, jsm) => jsm.streams.info(name, { subjects_filter: `${name}.c7` }));
        assert.equal(state.subjects, undefined);
      }
    });
});
