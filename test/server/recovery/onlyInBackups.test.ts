import assert from 'node:assert/strict';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { buildRunbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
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

  it('lists the streams that exist only in backups, and advises a restore if the account has no others @quick', async () => {
    await createSampleStreams(server.url);
    const settings = plainSettings(server.url);
    const { directory } = (await runBackup(backupRequest(settings, temp('backups'), { streams: ['EVENTS', 'ORDERS'] })))
      .result;
    const catalog = await readCatalog(temp('backups'), 'test');
    const assess = async () => {
      const { result } = await finishRun((ctx) => assessRecovery({ settings, catalog }, ctx));
      const { steps } = await buildRunbook(result);
      const step = steps.find(({ kind }) => kind === 'restoreAnew');
      return {
        saved: result.onlyInBackups?.map(({ name, lastVerifiedBackup }) => [name, lastVerifiedBackup.directory]),
        advised: step?.commands?.[0]?.targets,
      };
    };
    assert.deepEqual(await assess(), { saved: undefined, advised: undefined });
    await deleteStream(server.url, 'ORDERS');
    assert.deepEqual(await assess(), { saved: [['ORDERS', directory]], advised: undefined });
    for (const stream of ['EVENTS', 'KV_settings']) await deleteStream(server.url, stream);
    assert.deepEqual(
      (await assess()).advised,
      ['EVENTS', 'ORDERS'].map((stream) => ({ stream, source: directory })),
    );
  });
});
