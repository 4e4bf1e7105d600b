import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ManifestCache } from '../../../src/engine/backupSet/manifest/manifestCache';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { BackupError } from '../../../src/engine/errors';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import { ServerConnection } from '../../../src/engine/nats/connection/serverConnection';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { consume, createConsumer, createNumberedStream } from '../../support/streams/consumerClients';
import { deleteStream } from '../../support/streams/sampleStreams';

eachServerTiered('a backup or restore of a stream with consumers', (server, version) => {
  const folder = useTempDir();
  let stream = '';
  let streams = 0;
  let url = '';
  beforeEach(() => {
    stream = `S${++streams}`;
    url = server().url;
  });
  const backUp = async (extra: Partial<BackupRequest> = {}) =>
    (await runBackup(backupRequest(plainSettings(url), folder(), { streams: [stream], ...extra }))).result;

  it('still reports a reset if the check for deleted consumers fails @versions', async () => {
    await createNumberedStream(url, stream, 20);
    await createConsumer(url, stream, 'worker');
    const other = `${stream}_OTHER`;
    await createNumberedStream(url, other, 20);
    await backUp({ streams: [stream, other] });
    await deleteStream(url, other);
    await createNumberedStream(url, other, 1);
    const read = mock.method(ManifestCache.prototype, 'read', (set: string, version?: string) =>
      version === undefined ? Promise.reject(new BackupError('storageUnavailable', 'No reply.')) : readManifest(set),
    );
    const { resets } = await backUp({ streams: [stream, other] }).finally(() => read.mock.restore());
    assert.ok(read.mock.calls.some((call) => call.arguments[1] === undefined));
    assert.deepEqual(
      resets?.map((reset) => reset.stream),
      [other],
    );
  });

  it('waits 20 seconds for the reset of a consumer that a stream restore recreates @versions', async function () {
    if (!version.startsWith('2.14.')) this.skip();
    await createNumberedStream(url, stream, 20);
    await createConsumer(url, stream, 'worker', { mem_storage: true });
    await consume(url, stream, 'worker', 9);
    const source = (await backUp()).directory!;
    await deleteStream(url, stream);
    const sent = mock.method(ServerConnection.prototype, 'request');
    await runRestore(restoreRequest(plainSettings(url), source)).finally(() => sent.mock.restore());
    const reset = sent.mock.calls.find((call) => call.arguments[0].includes('.CONSUMER.RESET.'));
    assert.equal(reset?.arguments[2], 20_000);
  });
});
