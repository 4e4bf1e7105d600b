import assert from 'node:assert/strict';
import type { NatsError } from 'nats';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a cluster without a leader', () => {
  const { select, write, start } = useConfigurationTool();
  const cleanUp = useCleanUp();

  it('makes an apply and a backup name the likely cause, and advise an assessment @full', async () => {
    const cluster = cleanUp(await startCluster({ version: newestVersion }), (each) => each.stop());
    select(cluster.url);
    write({ 'orders.json': { name: 'ORDERS', subjects: ['orders'] } });
    await Promise.all(cluster.servers.slice(1).map((each) => each.stop()));
    await eventually(() =>
      assert.rejects(
        withClient(cluster.url, (_, jsm) => jsm.streams.list().next()),
        (error: NatsError) => error.api_error?.err_code === 10008,
      ),
    );
    const runs = [start('apply', 'nats', '--yes'), start('backup', '--directory', 'backups')];
    for (const { out, log } of await Promise.all(runs.map(({ ended }) => ended)))
      assert.match(out + log, /\(10008\)\. The cluster or the stream has no leader[^]*jetstream-backup assess/);
  });
});
