import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { commands, window, workspace } from 'vscode';
import type {
  CopyBackupResult,
  DeleteBackupResult,
  PruneBackupsResult,
  RenameBackupResult,
  RestoreResult,
  VerifyResult,
} from '../../../src/extension/api';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, createSampleStreams, readStream } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { readLensTitles } from '../../support/vscode/scriptedPrompts';

const runCommand = async <T>(command: string, options: object) =>
  await commands.executeCommand<T>(`jetstream.${command}`, options);

describe('the backup set commands', () => {
  const backups = join(realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? ''), 'jetstream-backups');
  let outsideFolder: string;
  let server: NatsServer;
  const sets: string[] = [];

  before(async () => {
    outsideFolder = realpathSync(mkdtempSync(join(tmpdir(), 'sets-')));
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext('sets', { url: server.url });
    await createSampleStreams(server.url);
    for (const streams of [['ORDERS', 'EVENTS'], ['ORDERS'], ['ORDERS']]) {
      const request = backupRequest(plainSettings(server.url, 'sets'), backups, { streams });
      sets.push((await runBackup(request)).result.directory ?? '');
    }
  });
  after(async () => {
    await commands.executeCommand('workbench.action.closeAllEditors');
    await server?.stop();
    for (const folder of [outsideFolder, join(backups, 'sets')]) rmSync(folder, { recursive: true, force: true });
  });

  it('copy a set to another folder, where it passes verification @quick', async () => {
    const [source = ''] = sets;
    const { directory } = await runCommand<CopyBackupResult>('copyBackup', { source, target: outsideFolder });
    assert.equal(directory, join(outsideFolder, 'sets', basename(source)));
    assert.equal((await runCommand<VerifyResult>('verifyBackup', { source: directory })).whole, true);
    await assert.rejects(runCommand('copyBackup', { source, target: outsideFolder }), { code: 'fileAccess' });
  });

  it('rename a backup set, which remains restorable and read-only', async () => {
    const source = join(outsideFolder, 'sets', basename(sets[0] ?? ''));
    const { directory } = await runCommand<RenameBackupResult>('renameBackup', { source, name: 'before-migration' });
    assert.deepEqual(readdirSync(dirname(directory)), ['.catalog', 'before-migration']);
    const before = await readStream(server.url, 'EVENTS');
    await deleteStream(server.url, 'EVENTS');
    const restored = { context: 'sets', source: directory, streams: 'EVENTS' };
    assert.equal((await runCommand<RestoreResult>('restoreStream', restored)).streams[0]?.outcome, 'restored');
    assert.deepEqual(await readStream(server.url, 'EVENTS'), before);

    // A set's files are treated as a backup even in a folder that no view lists: they can be read and restored, but not
    // edited.
    const document = await workspace.openTextDocument(join(directory, 'config', 'stream_ORDERS.json'));
    const titles = await readLensTitles(document.uri);
    assert.ok(titles.includes('Apply Configuration…'), titles.join());
    await window.showTextDocument(document);
    await eventually(async () => {
      // Text typed before the editor becomes read-only is kept, but it affects only this copy.
      const text = document.getText();
      await commands.executeCommand('type', { text: 'x' });
      assert.equal(document.getText(), text);
    });
  });

  it('prune sets but keep the last verified backup of every stream @quick', async () => {
    const [first = '', second = '', third = ''] = sets;
    const options = { context: 'sets', keepLast: 1 };
    const planned = await runCommand<PruneBackupsResult>('pruneBackups', {
      ...options,
      dryRun: true,
      confirm: basename(second),
    });
    assert.deepEqual(
      planned.sets.map(({ directory, action, why }) => [directory, action, why]),
      [
        [third, 'keep', 'The newest verified backup of ORDERS.'],
        [second, 'remove', 'The rule does not keep it, and its streams have newer backups.'],
        [first, 'keep', 'The newest verified backup of EVENTS.'],
      ],
    );
    assert.ok(sets.every((set) => existsSync(set)));
    const confirmed = { ...options, confirm: sets.map((set) => basename(set)), forGood: true };
    const { sets: pruned } = await runCommand<PruneBackupsResult>('pruneBackups', confirmed);
    assert.deepEqual(
      pruned.map(({ outcome, error }) => [outcome !== undefined, error]),
      [
        [false, undefined],
        [true, undefined],
        [false, undefined],
      ],
    );
    assert.deepEqual(
      sets.map((set) => existsSync(set)),
      [true, false, true],
    );
  });

  it('delete sets only if every set is named in "confirm" @quick', async () => {
    const [first = '', , third = ''] = sets;
    const source = [first, third];
    await assert.rejects(runCommand('deleteBackup', { source, confirm: basename(first) }), {
      code: 'confirmationRequired',
    });
    const confirm = source.map((set) => basename(set));
    const { sets: deleted } = await runCommand<DeleteBackupResult>('deleteBackup', { source, confirm, forGood: true });
    assert.deepEqual(
      deleted.map(({ directory, error }) => [directory, error]),
      source.map((set) => [set, undefined]),
    );
    assert.ok(source.every((set) => !existsSync(set)));
  });

  const invalidCalls: [name: string, verb: string, options: object, code: string, option?: string][] = [
    ['a retention rule without a count', 'pruneBackups', { dryRun: true }, 'invalidOption', 'keepLast'],
    ['a retention rule that keeps no backups', 'pruneBackups', { keepLast: 0 }, 'invalidOption', 'keepLast'],
    ['a name that is a path', 'renameBackup', { source: '/tmp', name: '../x' }, 'notABackup'],
    ['a copy without a target', 'copyBackup', { source: '/tmp' }, 'invalidOption', 'target'],
    ['a deletion without confirmation', 'deleteBackup', { source: '/tmp' }, 'confirmationRequired', 'confirm'],
  ];
  for (const [name, command, options, code, option] of invalidCalls) {
    it(`reject invalid input: ${name}`, async () => {
      await assert.rejects(runCommand(command, options), (error: Error & { code?: string; option?: string }) => {
        assert.deepEqual([error.code, error.option], [code, option], error.message);
        return true;
      });
    });
  }
});
