import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { readPage } from '../../support/manual';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
  range,
} from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe("the manual's move to a new cluster", () => {
  const { folder, run } = useTool();
  const cleanUp = useCleanUp();

  it('continues streams, queues and the history of backups', async () => {
    const old = cleanUp(await startNatsServer({ version: natsServerVersions[0] ?? '' }), (each) => each.stop());
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    writeContextFiles(folder(), { prod: { url: old.url }, 'new-cluster': { url } });
    const retentions = { ORDERS: 'limits', JOBS: 'workqueue' };
    for (const [stream, retention] of Object.entries(retentions)) {
      await createNumberedStream(old.url, stream, 50, { retention });
      await createConsumer(old.url, stream, 'worker');
      await consume(old.url, stream, 'worker', 40);
    }
    const section =
      readPage('docs/restore.md')
        .split(/^## /m)
        .find((text) => text.startsWith('Move to')) ?? '';
    const [backup = [], restore = [], nightly = []] = [...section.matchAll(/^ +jetstream-backup (.*)/gm)].map(
      ([, line = '']) => line.replace('/mnt/backups', 'backups').split(' '),
    );
    await run(0, ...backup);
    await run(0, ...restore, '--yes');
    for (const stream of Object.keys(retentions)) {
      await publishNumbered(url, stream, 1);
      assert.equal((await consume(url, stream, 'worker', 11)).join(), range(41, 51).join());
      assert.equal((await withClient(url, (_, jsm) => jsm.streams.info(stream))).config.num_replicas, 3);
    }
    const { out, log } = await run(0, ...nightly);
    assert.doesNotMatch(out + log, /\blos[st]\b/i);
    await run(0, 'status', '--name', 'prod', '--directory', 'backups');
  });
});
