import assert from 'node:assert/strict';
import { findSetBeforeLoss, readCatalog, type BackupResult } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createNumberedStream, publishNumbered } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

describe('the set that is preselected after a loss', () => {
  const { folder, run, runWithJson } = useTool();
  const cleanUp = useCleanUp();

  for (const loss of ['purge', 'delete'] as const) {
    it(`precedes a ${loss} until the first backup after the merge`, async () => {
      const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) =>
        each.stop(),
      );
      const options = ['--server', url, '--name', 'prod', '--directory', folder('backups')];
      const findSet = async () => (await findSetBeforeLoss(await readCatalog(folder('backups'), 'prod')))?.directory;
      for (const name of ['KEPT', 'ORDERS']) await createNumberedStream(url, name, 50);
      const { directory } = (await runWithJson<BackupResult>(0, 'backup', ...options)).result;
      await withClient(url, async (_, jsm) => void (await jsm.streams[loss]('ORDERS')));
      await (loss === 'purge' ? publishNumbered : createNumberedStream)(url, 'ORDERS', 3);
      await run(0, 'backup', ...options);
      assert.equal(await findSet(), directory);

      await run(0, 'repair', ...options, '--yes', '--confirm', 'ORDERS');
      assert.equal(await findSet(), directory);
      await run(0, 'backup', ...options);
      assert.equal(await findSet(), undefined);
    });
  }
});
