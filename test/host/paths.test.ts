import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { commands, ConfigurationTarget, workspace } from 'vscode';
import { findNewestSet, type BackupResult, type VerifyResult } from '../../src/engine';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { writeContext } from '../support/vscode/hostContext';

const context = 'paths';

describe('paths with ~ or variables', () => {
  const temp = useTempDir();
  const root = workspace.workspaceFolders?.[0]?.uri.fsPath ?? '';
  /** Returns the test's folder as a path that starts with `~`, so that nothing is written to the home folder. */
  const tildePath = () => `~/${relative(homedir(), temp())}`;
  const setBackupFolder = (value: string | undefined) =>
    workspace.getConfiguration('jetstream').update('backupFolder', value, ConfigurationTarget.Global);
  const run = <T>(command: string, options: object) => commands.executeCommand<T>(`jetstream.${command}`, options);
  const backUp = async (options: object = {}) =>
    (await run<BackupResult>('backupAccount', { context, data: true, ...options })).directory ?? '';
  let server: NatsServer;

  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    writeContext(context, { url: server.url });
    await run('refresh', {});
  });
  afterEach(async () => {
    await setBackupFolder(undefined);
    rmSync(join(root, 'expanded'), { recursive: true, force: true });
  });
  after(() => server.stop());

  it('are expanded in the setting', async () => {
    await setBackupFolder(tildePath());
    assert.equal(dirname(await backUp()), temp(context));
    await setBackupFolder('${workspaceFolder}/expanded');
    assert.equal(dirname(await backUp()), join(root, 'expanded', context));
  });

  it('are expanded in options', async () => {
    const set = await backUp({ directory: tildePath() });
    assert.equal(dirname(set), temp(context));
    const source = `${tildePath()}/${relative(temp(), set)}`;
    await run('copyBackup', { source, target: '${workspaceFolder}/expanded' });
    assert.equal(readdirSync(join(root, 'expanded')).length, 1);
    assert.equal((await run<VerifyResult>('verifyBackup', { source })).source, set);
  });

  it('are expanded in a schedule that the user wrote', async () => {
    const setSchedules = (value: object | undefined) =>
      workspace.getConfiguration('jetstream').update('schedules', value, ConfigurationTarget.Global);
    await setSchedules({ [context]: { hours: 6, directory: tildePath() } });
    try {
      await eventually(() => findNewestSet(temp(), context));
    } finally {
      await setSchedules(undefined);
    }
  });

  it('are rejected if a variable is not supported, without creating a folder', async () => {
    await setBackupFolder('${env:BACKUPS}/nats');
    await assert.rejects(backUp(), /Cannot expand \$\{env:BACKUPS\} in the path .* of "jetstream.backupFolder"/);
    assert.ok(!existsSync(join(root, '${env:BACKUPS}')));
  });
});
