import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('incremental backups in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('refuses to delete a base, restores an increment, and schedules more', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    const request = backupRequest(plainSettings(url, 'prod'), temp('workspace', 'jetstream-backups'), {
      incremental: true,
    });
    const { directory: base = '' } = (await runBackup(request)).result;
    await withClient(url, (nc) => nc.jetstream().publish('events.late', 'after the base'));
    await runBackup(request);
    const events = await readStream(url, 'EVENTS');
    const incrementRow = /\dincrement/;
    const baseRow = /\d3 streams/;

    const vscode = cleanUp(await openWithContexts(temp(), { prod: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(560);
    assert.match(await vscode.readRowTooltip('Backups', incrementRow, 'increment-tooltip'), /need earlier backups/);

    await vscode.runContextMenuEntry('Backups', baseRow, 'Delete Backup…');
    await vscode.waitForNotification(/cannot be deleted \(the increments in .* need it\)/);
    await vscode.screenshot('increment-base-kept');
    assert.ok(existsSync(base));

    await deleteStream(url, 'EVENTS');
    await vscode.clickRowButton('Backups', incrementRow, 'Restore Streams…');
    await vscode.review.waitFor(/EVENTS will be restored/);
    await vscode.screenshot('increment-review');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/matches the backup/);
    assert.deepEqual(await readStream(url, 'EVENTS'), events);

    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Schedule Backups…');
    await vscode.pickQuickPick('Every 24 hours');
    await vscode.waitForInputPrompt(/^Local time/);
    await vscode.typeInput('02:30');
    await vscode.quickPickRow('Only what has changed').waitFor();
    await vscode.screenshot('increment-schedule');
    await vscode.pickQuickPick('Only what has changed');
    await vscode.pickQuickPick('Keep all backups');
    await vscode.pickQuickPick('Local backup folder');
    await vscode.waitForNotification(/Backups of prod are scheduled/);
    assert.match(await vscode.readRowTooltip('Contexts', /^prod.*scheduled/), /Incremental backups/);
  });
});
