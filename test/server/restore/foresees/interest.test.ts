import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StorageType, type JetStreamManager } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { waitTimeoutMs } from '../../../support/waitTimeout';
import { eachServer } from '../../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../../support/servers/natsCli';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

eachServer('the restore of an interest stream', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);
  const withServerClient = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(server().url, body);
  const addConsumer = (jsm: JetStreamManager, name: string, overrides = {}) =>
    jsm.consumers.add('JOBS', { durable_name: name, ack_policy: AckPolicy.Explicit, ...overrides });

  beforeEach(() =>
    withServerClient(async (nc, jsm) => {
      const retention = RetentionPolicy.Interest;
      await jsm.streams.add({ name: 'JOBS', subjects: ['jobs'], storage: StorageType.File, retention });
      await addConsumer(jsm, 'FIRST');
      await addConsumer(jsm, 'LATE', { mem_storage: true });
      for (let id = 1; id <= 3; id += 1) await nc.jetstream().publish('jobs', `job ${id}`);
    }),
  );
  afterEach(() => deleteStream(server().url, 'JOBS'));

  const backUp = async (overrides: Partial<BackupRequest> = {}) =>
    (await runBackup(backupRequest(settings(), folder('backups'), overrides))).result.directory ?? '';
  /** Deletes and restores the stream, and returns the plan's warnings. */
  const restoreAndGetWarnings = async (source: string) => {
    await deleteStream(server().url, 'JOBS');
    const { plan, result } = await runRestore(restoreRequest(settings(), source));
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    return plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '';
  };

  it('warns that messages can be lost if the backup has no consumers', async () => {
    assert.match(
      await restoreAndGetWarnings(await backUp({ consumers: false })),
      /^JOBS keeps only messages .* contains no consumers\. Do not publish/,
    );

    // Confirm the warning: a new message is dropped, and a message that the first consumer acknowledges is removed.
    await withServerClient(async (nc, jsm) => {
      await nc.jetstream().publish('jobs', 'job 4');
      assert.equal((await jsm.streams.info('JOBS')).state.messages, 3);
      await addConsumer(jsm, 'FIRST');
      const message = await (await nc.jetstream().consumers.get('JOBS', 'FIRST')).next({ expires: waitTimeoutMs });
      await message?.ackAck();
      assert.equal((await addConsumer(jsm, 'LATE')).num_pending, 2);
    });
  });

  it('warns only about consumers that must be created after the messages are restored', async () => {
    const warnings = await restoreAndGetWarnings(await backUp());
    if (hasArchiveV2(version)) assert.equal(warnings, '');
    else assert.match(warnings, /^JOBS keeps only messages .* LATE can be created only after the messages/);
  });

  it('counts the consumers that are missing from a NATS CLI backup', async () => {
    const cliBackupFolder = folder('theirs');
    await runNatsCliOrThrow(['--server', server().url, 'stream', 'backup', 'JOBS', cliBackupFolder, '--no-progress']);
    const warnings = await restoreAndGetWarnings(cliBackupFolder);
    if (hasArchiveV2(version)) assert.equal(warnings, '');
    else
      assert.match(warnings, /^JOBS keeps only messages .* the backup contains only 1 of 2 consumers\. Do not publish/);
  });
});
