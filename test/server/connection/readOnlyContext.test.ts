import assert from 'node:assert/strict';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { isBackupError } from '../../../src/engine/errors';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { deleteStream, createSampleStreams, readStream } from '../../support/streams/sampleStreams';

eachServerTiered('a read-only context', (server) => {
  const tempDir = useTempDir();
  const settings = () => ({ ...plainSettings(server().url), readOnly: true });

  it('allows backups but rejects every change @quick', async () => {
    await createSampleStreams(server().url);
    const before = await readStream(server().url, 'ORDERS');
    const { result } = await runBackup(backupRequest(settings(), tempDir('sets')));
    assert.ok(result.streams.every(({ outcome }) => outcome === 'backedUp'));

    const connection = await connectServer(settings(), { purpose: 'shared' });
    try {
      const api = await JetStreamApi.open(connection);
      const { config } = await api.streamInfo('ORDERS');
      const writes: (() => Promise<unknown>)[] = [
        () => api.createStream({ ...config, name: 'NEW', subjects: ['new'] }),
        () => api.updateStream({ ...config, max_msgs: 1 }),
        () => api.deleteStream('ORDERS'),
        () => api.createConsumer('ORDERS', { durable_name: 'new', ack_policy: 'explicit' }),
        () => api.deleteConsumer('ORDERS', 'new'),
        () => api.resetConsumer('ORDERS', 'new', 1n),
      ];
      for (const write of writes) {
        await assert.rejects(write(), (error) => isBackupError(error) && error.code === 'readOnlyContext');
      }
      assert.equal(await api.findStream('NEW'), undefined);
    } finally {
      await connection.close();
    }

    await deleteStream(server().url, 'EVENTS');
    const request = restoreRequest(settings(), result.directory ?? '', { streams: ['EVENTS'] });
    await assert.rejects(runRestore(request), (error) => isBackupError(error) && error.code === 'readOnlyContext');
    assert.deepEqual(await readStream(server().url, 'ORDERS'), before);
  });
});
