import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { commands } from 'vscode';
import type { BackupConfigurationResult, RestoreConfigurationResult } from '../../../src/extension/api';
import { useTempDir } from '../../support/disk/tempDir';
import { writeContext } from '../../support/vscode/hostContext';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { natsServerVersions } from '../../support/servers/tools';

const version = natsServerVersions.at(-1) ?? '';

describe('the configuration file commands', () => {
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version });
    await createSampleStreams(server.url);
    writeContext('files', { url: server.url });
  });
  after(() => server.stop());

  const backUp = (options: object = {}) =>
    commands.executeCommand<BackupConfigurationResult>('jetstream.backupConfiguration', {
      context: 'files',
      ...options,
    });
  const restore = (options: object) =>
    commands.executeCommand<RestoreConfigurationResult>('jetstream.restoreConfiguration', {
      context: 'files',
      ...options,
    });

  it('back up a stream before a change deletes from it, unless "backupFirst" is false @quick', async () => {
    const source = mkdtempSync(join(tmpdir(), 'retired-'));
    writeFileSync(join(source, 'kept.json'), JSON.stringify({ name: 'KEPT', subjects: ['kept'] }));
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'RETIRED' });
      for (let count = 0; count < 3; count += 1) await nc.jetstream().publish('RETIRED');
    });
    const lower = async (limit: number, options: object = {}) => {
      const request = {
        context: 'files',
        streams: 'RETIRED',
        change: { max_msgs: limit },
        confirm: 'RETIRED',
        ...options,
      };
      const { applied } = await commands.executeCommand<RestoreConfigurationResult>('jetstream.changeStreams', request);
      return [applied[0]?.deleted?.messages, applied[0]?.savedIn !== undefined];
    };
    assert.deepEqual(await lower(2), [1, true]);
    assert.deepEqual(await lower(1, { backupFirst: false }), [1, false]);

    await assert.rejects(restore({ source, delete: 'RETIRED' }) as Promise<unknown>, { code: 'confirmationRequired' });
    const { deleted = [] } = await restore({ source, delete: 'RETIRED', confirm: 'RETIRED' });
    assert.ok(existsSync(join(deleted[0]?.savedIn ?? '', 'manifest.json')));
    await deleteStream(server.url, 'KEPT');
    rmSync(source, { recursive: true });
  });

  it('recreate missing streams from the files, and update existing streams only if "updateStreams" is true @quick', async () => {
    const { directory, written } = await backUp();
    assert.equal(written.length, 5);
    assert.ok(directory.endsWith(join('jetstream-backups', 'files', 'config')), directory);
    await deleteStream(server.url, 'EVENTS');
    const file = join(directory, 'stream_ORDERS.json');
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('"max_msgs_per_subject": -1', '"max_msgs_per_subject": 1000'));

    const plan = await restore({ source: directory, dryRun: true });
    assert.deepEqual(
      plan.plan.filter(({ action }) => action !== 'unchanged').map(({ stream, action }) => `${action} ${stream}`),
      ['create EVENTS', 'differs ORDERS'],
    );
    assert.deepEqual(plan.applied, []);

    const created = await restore({ source: directory });
    assert.deepEqual(
      created.applied.map(({ stream, action }) => `${action} ${stream}`),
      ['create EVENTS'],
    );
    const updated = await restore({ source: directory, updateStreams: true });
    assert.deepEqual(updated.failed, []);
    assert.equal(updated.applied.length, 1);
    await withClient(server.url, async (_, jsm) => {
      assert.equal((await jsm.streams.info('ORDERS')).config.max_msgs_per_subject, 1000);
    });
    assert.ok(updated.saved !== undefined && existsSync(join(updated.saved, 'stream_ORDERS.json')));
    await restore({ source: updated.saved, updateStreams: true });
    await backUp();
    assert.equal(readFileSync(file, 'utf8'), text);
  });

  it('save the undo files next to the source folder, even outside the workspace', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'beside-'));
    try {
      const { directory } = await backUp({ directory: join(folder, 'files', 'config') });
      const file = join(directory, 'stream_ORDERS.json');
      writeFileSync(file, readFileSync(file, 'utf8').replace('"max_msgs": -1', '"max_msgs": 100000'));
      const { saved = '' } = await restore({ source: directory, updateStreams: true });
      assert.equal(dirname(saved), join(folder, 'files', 'undo'));
      assert.equal((await restore({ source: saved, updateStreams: true })).applied.length, 1);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });

  describe('with the file of a deleted stream', () => {
    const temp = useTempDir();
    const name = 'stream_DELETED.json';
    const backUpWithRemoveGone = (removeGone: unknown) => backUp({ directory: temp('config'), removeGone });
    beforeEach(async () => {
      await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'DELETED' }));
      await backUpWithRemoveGone(undefined);
      await deleteStream(server.url, 'DELETED');
    });

    for (const value of [false, null]) {
      it(`report the file but do not remove it if removeGone is ${value} @quick`, async () => {
        const { gone, removed } = await backUpWithRemoveGone(value);
        assert.deepEqual([gone.map((file) => file.name), removed], [[name], []]);
        assert.ok(existsSync(temp('config', name)));
      });
    }

    it('remove the file and keep a copy if removeGone is true @quick', async () => {
      const text = readFileSync(temp('config', name), 'utf8');
      const { gone, removed, replaced = '' } = await backUpWithRemoveGone(true);
      assert.deepEqual([gone, removed, existsSync(temp('config', name))], [[], [name], false]);
      assert.equal(readFileSync(join(replaced, name), 'utf8'), text);
    });

    it('remove the file if removeGone is the list of obsolete files from an earlier result', async () => {
      const { gone } = await backUpWithRemoveGone(undefined);
      assert.deepEqual((await backUpWithRemoveGone(gone)).removed, [name]);
    });
  });

  it('reject missing or unknown options', async () => {
    const assertRejectsWithCode = (run: Thenable<unknown>, code: string, option?: string) =>
      assert.rejects(Promise.resolve(run), { code, ...(option === undefined ? {} : { option }) });
    await assertRejectsWithCode(
      commands.executeCommand('jetstream.backupConfiguration', {}),
      'invalidOption',
      'context',
    );
    await assertRejectsWithCode(restore({}), 'invalidOption', 'source');
    await assertRejectsWithCode(restore({ source: '/nowhere/at/all' }), 'fileAccess');
    await assertRejectsWithCode(restore({ source: 'x', updatestreams: true }), 'invalidOption', 'updatestreams');
    await assertRejectsWithCode(backUp({ streams: 'a.b' }), 'invalidOption', 'streams');
    await assertRejectsWithCode(backUp({ removeGone: 'yes' }), 'invalidOption', 'removeGone');
    await assertRejectsWithCode(backUp({ removeGone: ['stream_ORDERS.json'] }), 'invalidOption', 'removeGone');
    const change = (options: object) =>
      commands.executeCommand('jetstream.changeStreams', { context: 'files', streams: 'ORDERS', ...options });
    await assertRejectsWithCode(change({ change: { max_msgs: 5 }, dryRun: 'no' }), 'invalidOption', 'dryRun');
    await assertRejectsWithCode(change({ change: {}, confirm: 7 }), 'invalidOption', 'confirm');
    await assertRejectsWithCode(change({ change: {} }), 'invalidOption', 'change');
  });
});
