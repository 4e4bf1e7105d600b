import assert from 'node:assert/strict';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { useTempDir } from '../../../support/disk/tempDir';
import { useConfigurationRuns } from '../../../support/engine/configurationRun';
import { plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { backUpStream } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { withNatsServer } from '../../../support/servers/natsServer';
import { withClient } from '../../../support/streams/sampleStreams';

eachCluster('a consumer with its own replica count', (cluster, version) => {
  const temp = useTempDir();
  const runs = useConfigurationRuns(() => plainSettings(cluster().url));

  it('is restored to a standalone server at its position, if the advice to use one replica is followed', async () => {
    await runs.change(
      { name: 'JOBS', num_replicas: 3 },
      { durable_name: 'C', ack_policy: 'explicit', num_replicas: 3 },
    );
    await withClient(cluster().url, async (nc) => {
      for (const msgID of ['1', '2']) await eventually(() => nc.jetstream().publish('JOBS', '', { msgID }));
      await (await (await nc.jetstream().consumers.get('JOBS', 'C')).next())?.ackAck();
    });
    const set = await backUpStream(cluster().url, 'JOBS', temp());
    await withNatsServer({ version }, async ({ url }) => {
      const rejected = await runRestore(restoreRequest(plainSettings(url), set));
      assert.match(rejected.plan.streams[0]?.error?.message ?? '', /Restore it with replicas set to 1/);
      const { plan, result } = await runRestore(
        restoreRequest(plainSettings(url), set, { overrides: { replicas: 1 } }),
      );
      assert.deepEqual([result.streams[0]?.error, result.streams[0]?.differences], [undefined, []]);
      assert.match(
        plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '',
        /Consumer C is restored without num_replicas/,
      );
      const { config } = await withClient(url, (_, jsm) => jsm.consumers.info('JOBS', 'C'));
      assert.equal(config.num_replicas, 0);
    });
  });
});
