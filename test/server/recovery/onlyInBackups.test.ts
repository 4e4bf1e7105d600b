import assert from 'node:assert/strict';
import { assessRecovery } from '../../../src/engine/jobs/recovery/assessRecovery';
import { readRestorePoints } from '../../support/engine/catalogRun';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, createSampleStreams } from '../../support/streams/sampleStreams';

describe('recovery assessment of a server that has lost streams', () => {
  const temp = useTempDir();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
  });
  after(() => server.stop());

  it('lists the streams that exist only in backups', async () => {
    await createSampleStreams(server.url);
    const settings = plainSettings(server.url);
    const { directory } = (await runBackup(backupRequest(settings, temp('backups'), { streams: ['EVENTS', 'ORDERS'] })))
      .result;
    const backups = await readRestorePoints(temp('backups'), 'test');
    const listStreamsOnlyInBackups = async () =>
      (await finishRun(assessRecovery({ settings, backups }, new AbortController().signal))).result.onlyInBackups?.map(
        ({ name, lastVerifiedBackup }) => [name, lastVerifiedBackup.directory],
      );
    assert.equal(await listStreamsOnlyInBackups(), undefined);
    await deleteStream(server.url, 'ORDERS');
    assert.deepEqual(await listStreamsOnlyInBackups(), [['ORDERS', directory]]);
  });
});
