import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { CancellationTokenSource, commands, workspace } from 'vscode';
import type { BackupResult, RestoreResult } from '../../src/extension/api';
import { writeContext } from '../support/vscode/hostContext';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { deleteStream, createSampleStreams, readStream, withClient } from '../support/streams/sampleStreams';
import { natsServerVersions } from '../support/servers/tools';

const version = natsServerVersions.at(-1) ?? '';

describe('the backup and restore commands @quick', () => {
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version });
    await createSampleStreams(server.url);
    writeContext('host', { url: server.url });
  });
  after(() => server.stop());

  const backup = (options: object) => commands.executeCommand<BackupResult>('jetstream.backupStream', options);
  const restore = (options: object) => commands.executeCommand<RestoreResult>('jetstream.restoreStream', options);
  const assertRejectsWithCode = (run: Thenable<unknown>, code: string, option?: string) =>
    assert.rejects(Promise.resolve(run), (error: Error & { code?: string; option?: string }) => {
      assert.equal(error.code, code, error.message);
      assert.equal(error.option, option);
      return true;
    });

  for (const progress of ['notification', 'log']) {
    const tier = progress === 'log' ? '' : ' @full';
    it(`restore a deleted stream if the "progress" setting is ${progress}${tier}`, async () => {
      await workspace.getConfiguration('jetstream').update('progress', progress, true);
      const before = await readStream(server.url, 'ORDERS');
      const created = await backup({ context: 'host', streams: ['ORDERS'] });
      assert.ok(
        created.directory !== undefined && existsSync(join(created.directory, 'data', 'ORDERS', 'backup.json')),
      );
      const root = workspace.workspaceFolders?.[0]?.uri.fsPath ?? '';
      assert.ok(created.directory.startsWith(join(root, 'jetstream-backups', 'host')), created.directory);
      await deleteStream(server.url, 'ORDERS');
      const restored = await restore({ context: 'host', source: created.directory });
      assert.deepEqual(
        restored.streams.map(({ name, outcome, differences }) => ({ name, outcome, differences })),
        [{ name: 'ORDERS', outcome: 'restored', differences: [] }],
      );
      assert.deepEqual(await readStream(server.url, 'ORDERS'), before);
    });
  }

  it('back up the messages of an account unless "data" is false', async () => {
    const backUpAccount = (options: object) =>
      commands.executeCommand<BackupResult>('jetstream.backupAccount', options);
    const configurationOnlyResult = await backUpAccount({ context: 'host', data: false });
    assert.deepEqual(
      new Set(configurationOnlyResult.streams.map(({ outcome }) => outcome)),
      new Set(['configurationOnly']),
    );
    const withData = await backUpAccount({ context: 'host' });
    assert.equal(withData.streams.length, 3);
    assert.ok(withData.streams.every(({ outcome, verified }) => outcome === 'backedUp' && verified));
  });

  it('restore an inactive copy under a new name unless "inactive" is false @full', async () => {
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.add({ name: 'JOBS' });
      await jsm.consumers.add('JOBS', {
        durable_name: 'push',
        deliver_subject: 'work',
        ack_policy: AckPolicy.Explicit,
      });
      const { directory: source } = await backup({ context: 'host', streams: 'JOBS' });
      const subjects: unknown[] = [];
      for (const [renameTo, options] of Object.entries({ COPY: {}, ACTIVE: { inactive: false } })) {
        await restore({ context: 'host', source, renameTo, config: { subjects: [renameTo] }, ...options });
        subjects.push((await jsm.consumers.info(renameTo, 'push')).config.deliver_subject);
      }
      assert.deepEqual(subjects, ['_INACTIVE.COPY.work', 'work']);
    });
  });

  it('restore a usable bucket under a new name @full', async () => {
    const { directory: source } = await backup({ context: 'host', streams: 'KV_settings' });
    const { streams } = await restore({ context: 'host', source, renameTo: 'KV_earlier' });
    assert.equal(streams[0]?.outcome, 'restored', streams[0]?.error?.message);
    const { config } = await withClient(server.url, (_, jsm) => jsm.streams.info('KV_earlier'));
    assert.deepEqual(config.subjects, ['$KV.earlier.>']);
  });

  it('reject restoring an existing stream, or skip it if "existing" is "skip"', async () => {
    const created = await backup({ context: 'host', streams: 'EVENTS' });
    const rejected = await restore({ context: 'host', source: created.directory });
    assert.equal(rejected.streams[0]?.outcome, 'failed');
    assert.equal(rejected.streams[0]?.error?.message, 'Stream EVENTS already exists');
    const skipped = await restore({ context: 'host', source: created.directory, existing: 'skip' });
    assert.equal(skipped.streams[0]?.outcome, 'skipped');
  });

  it('reject a stream with messages if "existing" is "replace-empty"', async () => {
    const created = await backup({ context: 'host', streams: 'EVENTS' });
    const { streams } = await restore({ context: 'host', source: created.directory, existing: 'replace-empty' });
    assert.equal(streams[0]?.error?.code, 'streamNotEmpty');
  });

  it('reject with "cancelled" if the token is already canceled', async () => {
    const source = new CancellationTokenSource();
    source.cancel();
    await assertRejectsWithCode(backup({ context: 'host', streams: 'EVENTS', token: source.token }), 'cancelled');
  });

  it('reject missing or contradictory options with an error code and the option name', async () => {
    await assertRejectsWithCode(backup({ streams: 'EVENTS' }), 'invalidOption', 'context');
    await assertRejectsWithCode(backup({ context: 'host' }), 'invalidOption', 'streams');
    await assertRejectsWithCode(backup({ context: 'host', streams: 'a.b' }), 'invalidOption', 'streams');
    await assertRejectsWithCode(
      backup({ context: 'host', streams: 'EVENTS', chunksize: 1 }),
      'invalidOption',
      'chunksize',
    );
    await assertRejectsWithCode(backup({ context: 'nowhere', streams: 'EVENTS' }), 'contextNotFound');
    await assertRejectsWithCode(
      restore({ context: 'host', source: 'x', renameTo: ['Y'] }),
      'invalidOption',
      'renameTo',
    );
    await assertRejectsWithCode(restore({ context: 'host', source: '/nowhere/at/all' }), 'fileAccess');
  });

  it('report a stream that does not exist and back up the others', async () => {
    const created = await backup({ context: 'host', streams: ['EVENTS', 'NOT_THERE'] });
    assert.deepEqual(
      created.streams.map(({ name, outcome, error }) => ({ name, outcome, code: error?.code })),
      [
        { name: 'EVENTS', outcome: 'backedUp', code: undefined },
        { name: 'NOT_THERE', outcome: 'failed', code: 'streamNotFound' },
      ],
    );
  });
});
