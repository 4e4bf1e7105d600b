import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { commands, workspace } from 'vscode';
import type { AcceptResetResult, BackupResult, PruneBackupsResult, RecoveryReport } from '../../../src/extension/api';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';

const context = 'wiped';
const backupFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');

describe('resets in the API @quick', () => {
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    writeContext(context, { url: server.url });
  });
  after(async () => {
    await server.stop();
    rmSync(join(backupFolder, context), { recursive: true, force: true });
  });

  const run = async <T>(command: string, options: object = {}) =>
    await commands.executeCommand<T>(`jetstream.${command}`, { context, ...options });
  const recreateStreams = (messages: number) =>
    withClient(server.url, async (nc, jsm) => {
      for (const name of ['A', 'B', 'C']) {
        await jsm.streams.delete(name).catch(() => undefined);
        await jsm.streams.add({ name, subjects: [name] });
        for (let id = 0; id < messages; id += 1) await nc.jetstream().publish(name);
      }
    });
  const readVerdicts = async () => (await run<RecoveryReport>('assessRecovery')).streams.map(({ verdict }) => verdict);
  const readPruneActions = async () =>
    (await run<PruneBackupsResult>('pruneBackups', { keepLast: 1, dryRun: true })).sets.map(({ action }) => action);

  it('prevent pruning of the pre-reset backup until the reset of every stream is accepted', async () => {
    await recreateStreams(3);
    await run('backupAccount', { data: true });
    await recreateStreams(0);
    const { resets } = await run<BackupResult>('backupAccount', { data: true });
    assert.deepEqual(
      resets?.map(({ stream }) => stream),
      ['A', 'B', 'C'],
    );
    await assert.rejects(run('acceptReset'), { code: 'invalidOption', option: 'streams' });

    assert.deepEqual(await run<AcceptResetResult>('acceptReset', { streams: ['A', 'B', 'OTHER'] }), {
      streams: ['A', 'B'],
    });
    assert.deepEqual(await readVerdicts(), ['healthy', 'healthy', 'behindBackup']);
    assert.deepEqual(await readPruneActions(), ['keep', 'keep']);
    await run('acceptReset', { streams: 'C' });
    assert.deepEqual(await readPruneActions(), ['keep', 'remove']);
  });

  it('are accepted by a backup that expects them', async () => {
    await recreateStreams(3);
    await run('backupAccount', { data: true });
    await withClient(server.url, (_, jsm) => jsm.streams.purge('A'));
    await assert.rejects(run('backupAccount', { expectResets: 'a b' }), { option: 'expectResets' });
    const { resets, expectedResets } = await run<BackupResult>('backupAccount', { data: true, expectResets: 'A*' });
    assert.deepEqual([resets, expectedResets], [undefined, ['A']]);
    await assert.rejects(run('pruneBackups', { keepDeletedDays: 30 }), { option: 'keepLast' });
    await run('pruneBackups', { keepLast: 1, keepDeletedDays: 30, dryRun: true });
  });
});
