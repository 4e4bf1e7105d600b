import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { CatalogReader, listDeletionBackups } from '../../../src/engine';
import { removeFromStreams, type RemoveRequest } from '../../../src/engine/jobs/delete/removeFromStreams';
import type { RemovedFrom } from '../../../src/engine/results/runResults';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { withFault } from '../../support/faults/withFault';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('removeFromStreams @quick', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  beforeEach(() =>
    withClient(server().url, async (nc, jsm) => {
      for (const name of ['LOG', 'QUICK']) await jsm.streams.delete(name).catch(() => undefined);
      await jsm.streams.add({ name: 'LOG', subjects: ['log.*'] });
      await jsm.consumers.add('LOG', { durable_name: 'READER', ack_policy: AckPolicy.Explicit });
      for (let seq = 1; seq <= 10; seq++) await nc.jetstream().publish(`log.${seq % 2}`, String(seq));
    }),
  );
  const readMessageCount = () =>
    withClient(server().url, async (_, jsm) => (await jsm.streams.info('LOG')).state.messages);
  const remove = async (
    removal: RemoveRequest['removal'],
    overrides: Partial<RemoveRequest> = {},
  ): Promise<RemovedFrom> => {
    const { parallel } = restoreRequest(settings(), '');
    const request = {
      settings: settings(),
      parallel,
      safetyFolder: temp('safe'),
      toolVersion: '0.0.0',
      streams: ['LOG'],
      removal,
      backUpFirst: true,
      ...overrides,
    };
    const { result } = await finishRun((ctx) => removeFromStreams(request, ctx));
    const [stream] = result.streams;
    assert.ok(stream);
    return stream;
  };

  /**
   * Runs a removal and calls `change` after the safety snapshot is taken, while its archive is being flushed to disk.
   */
  const removeWithConcurrentChange = async (
    change: Parameters<typeof withClient>[1],
    ...args: Parameters<typeof remove>
  ) => {
    const effect = async () => void (await withClient(server().url, change));
    const { value, hit } = await withFault({ calls: ['sync'], place: temp('safe'), nth: 1, effect }, () =>
      remove(...args),
    );
    assert.ok(hit);
    return value;
  };
  const publishLateMessage: Parameters<typeof withClient>[1] = (nc) => nc.jetstream().publish('log.1', 'late');
  const recreateStream = (retention = RetentionPolicy.Limits) =>
    withClient(server().url, async (_, jsm) => {
      await jsm.streams.delete('LOG');
      await jsm.streams.add({ name: 'LOG', subjects: ['log.*'], retention });
      await jsm.consumers.add('LOG', { durable_name: 'READER', ack_policy: AckPolicy.Explicit });
    });

  it('recommends the safety backup of a deleted stream that is newer than its backup @full', async () => {
    const { context } = settings();
    await createBackup(server().url, context, temp('safe'));
    await withClient(server().url, publishLateMessage);
    const { savedIn } = await remove({ kind: 'stream' });
    const catalog = await new CatalogReader().read([temp('safe', context)], context, {});
    assert.deepEqual(
      listDeletionBackups(catalog).map(({ set }) => set.directory),
      [savedIn],
    );
  });

  it('does not purge a message published after the safety backup of an empty stream', async () => {
    await recreateStream();
    const purged = await removeWithConcurrentChange(publishLateMessage, { kind: 'messages' });
    assert.deepEqual([purged.outcome, purged.messages, await readMessageCount()], ['removed', 0, 1]);
  });

  it('deletes nothing from a stream that was recreated after the backup', async () => {
    const { error } = await removeWithConcurrentChange(
      (...client) => recreateStream().then(() => publishLateMessage(...client)),
      {
        kind: 'messages',
      },
    );
    assert.deepEqual([error?.code, await readMessageCount()], ['changedMeanwhile', 1]);
  });

  it('treats a message that reaches an interest stream after the backup as published after the deletion of its consumer', async () => {
    await recreateStream(RetentionPolicy.Interest);
    const { error } = await removeWithConcurrentChange(publishLateMessage, { kind: 'consumer', consumer: 'READER' });
    assert.deepEqual([error, await readMessageCount()], [undefined, 0]);
  });

  it('rejects deleting a missing message or consumer, or a message whose timestamp differs from the expected one', async () => {
    for (const removal of [
      { kind: 'message', seq: 11n },
      { kind: 'consumer', consumer: 'LATER' },
    ] as const) {
      const { error, savedIn } = await remove(removal);
      assert.deepEqual([error?.code, savedIn], ['invalidOption', undefined]);
    }
    const { error } = await remove({ kind: 'message', seq: 3n, time: '2020-01-01T00:00:00Z' }, { backUpFirst: false });
    assert.deepEqual([error?.code, await readMessageCount()], ['changedMeanwhile', 10]);
  });

  it('deletes a stream and returns a safety backup from which all messages can be restored', async () => {
    const { outcome, savedIn = '', error } = await remove({ kind: 'stream' });
    assert.deepEqual([outcome, error], ['removed', undefined]);
    await assert.rejects(readMessageCount(), /not found/);
    await runRestore(restoreRequest(settings(), savedIn));
    assert.equal(await readMessageCount(), 10);
  });

  it('purges all messages or those of one subject, but keeps messages published after the backup', async () => {
    const purged = await removeWithConcurrentChange(publishLateMessage, { kind: 'messages', subject: 'log.1' });
    assert.deepEqual([purged.outcome, purged.messages, await readMessageCount()], ['removed', 5, 6]);
    assert.ok(purged.savedIn);
    const rest = await remove({ kind: 'messages' }, { backUpFirst: false });
    assert.deepEqual([rest, await readMessageCount()], [{ name: 'LOG', outcome: 'removed', messages: 6 }, 0]);
  });

  it('deletes a single message or a consumer', async () => {
    assert.equal((await remove({ kind: 'message', seq: 3n })).outcome, 'removed');
    assert.equal(await readMessageCount(), 9);
    const again = await remove({ kind: 'message', seq: 3n }, { backUpFirst: false });
    assert.deepEqual([again.outcome, again.error?.code], ['failed', 'invalidOption']);
    assert.equal((await remove({ kind: 'consumer', consumer: 'READER' }, { backUpFirst: false })).outcome, 'removed');
    assert.equal(
      await withClient(server().url, async (_, jsm) => (await jsm.streams.info('LOG')).state.consumer_count),
      0,
    );
  });

  it('deletes nothing if the stream cannot be backed up first @versions', async () => {
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'QUICK', storage: 'memory' as never }));
    const memoryStreamResult = await remove({ kind: 'stream' }, { streams: ['QUICK'] });
    const isSaved = version.startsWith('2.15');
    assert.equal(memoryStreamResult.outcome, isSaved ? 'removed' : 'failed');
    if (!isSaved)
      assert.match(
        memoryStreamResult.error?.message ?? '',
        /Nothing was deleted from QUICK\. If you do not need the data, delete it without a backup/,
      );
    const resultWithoutBackup = await remove({ kind: 'stream' }, { streams: ['QUICK'], backUpFirst: false });
    assert.equal(resultWithoutBackup.outcome, isSaved ? 'failed' : 'removed');
  });
});
