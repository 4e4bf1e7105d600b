import assert from 'node:assert/strict';
import { existsSync, mkdirSync, truncateSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import {
  backdateSet,
  createAbandonedSet,
  createBackup,
  createSampleSet,
  writeUnflushedSet,
} from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { runNatsCliOrThrow, backUpWithOldNatsCli } from '../../support/servers/natsCli';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, deleteStream, readStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';
import { startSampleSet } from '../../unit/backupSet/sampleSet';

const dataMenu = ['Restore Streams…', 'Verify Backup…', 'Run Restore Drill…'];
const configurationMenu = [
  'Diff Configuration with Server',
  'Diff Backup Configurations…',
  'Apply Configuration (Create or Update)…',
];
const exportMenu = ['Export as .tgz…', 'Extract to Server Data Directory…'];
const backupMenu = [...dataMenu, ...configurationMenu, ...exportMenu, 'Open File…'];
const fileMenu = ['Reveal in Explorer View', 'Copy Path'];
const setMenu = [
  ...[...dataMenu, ...configurationMenu, 'Copy Backup to…', ...exportMenu],
  ...['Open File…', ...fileMenu, 'Rename Backup…', 'Delete Backup…'],
];

describe('the Backups view in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const backups = (...parts: string[]) => temp('workspace', 'jetstream-backups', ...parts);

  async function startSampleServer(): Promise<string> {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    return url;
  }

  /** Opens VS Code without contexts and collapses the Contexts view, so that all rows of the Backups view fit. */
  async function openBackupsView(): Promise<VscodePage> {
    const vscode = cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.view('Contexts').locator('.pane-header').click();
    return vscode;
  }

  it('lists all 1,200 streams of a large backup set when the set is expanded', async () => {
    await writeUnflushedSet(
      backups('local', 'large'),
      Array.from({ length: 1200 }, (_, index) => `S${index}`),
    );
    const vscode = await openBackupsView();
    await vscode.expandTreeRow('Backups', /^large/);
    await vscode.view('Backups').locator('[aria-setsize="1200"]').first().waitFor();
  });

  it('offers the actions that apply to each kind of backup, in the view and in the Explorer', async () => {
    const url = await startSampleServer();
    const set = await createBackup(url, 'local', backups());
    await backUpWithOldNatsCli(url, backups('old'));
    const writing = await startSampleSet(backups(), ['A']);
    const account = temp('elsewhere', 'account');
    await runNatsCliOrThrow(['--server', url, 'account', 'backup', account, '--force']);
    const vscode = await openBackupsView();
    const menuOf = (row: RegExp) => vscode.readMenuEntries('Backups', row);
    const setRow = /^(Today|\d{4}-).*3 streams/;
    const oldRow = /^old(just now|.* ago)/;
    const accountRow = /^account(just now|.* ago)/;

    assert.deepEqual(await menuOf(setRow), setMenu);
    assert.deepEqual(await menuOf(/running$/), fileMenu);
    await writing.discard();
    await vscode.waitForTreeRowRemoval('Backups', /running/);
    assert.deepEqual(await menuOf(oldRow), [...backupMenu, ...fileMenu]);
    await vscode.expandTreeRow('Backups', oldRow);
    assert.deepEqual(await menuOf(/^EVENTSno data/), [...configurationMenu, 'Open File…', ...fileMenu]);
    await vscode.screenshotInBothThemes('backups-old');
    await vscode.collapseTreeRow('Backups', oldRow);

    // Opening a backup that is already listed reveals its row instead of adding a second one.
    await vscode.runTitleMenuEntry('Backups', 'Open Backup Folder…');
    await vscode.chooseFolder(set);
    await vscode.view('Backups').locator('.monaco-list-row.focused').filter({ hasText: setRow }).waitFor();
    assert.equal(await vscode.view('Backups').locator('.monaco-list-row').filter({ hasText: setRow }).count(), 1);
    const streamMenu = await menuOf(/^ORDERS500/);
    for (const entry of [...backupMenu, 'Show Messages']) assert.ok(streamMenu.includes(entry), `no ${entry}`);
    await vscode.runContextMenuEntry('Backups', /^ORDERS500/, 'Open File…');
    await vscode.pickQuickPick('stream_ORDERS_consumer_NEW.json');
    await eventually(async () => assert.match(await vscode.editorText(), /"durable_name": "NEW"/));
    await vscode.runTitleMenuEntry('Backups', 'Show Files in Backups View');
    await vscode
      .view('Backups')
      .getByRole('treeitem', { name: /^ORDERS,/, expanded: false })
      .waitFor();
    await vscode.expandTreeRow('Backups', /^ORDERS500 messages$/);
    await (await vscode.treeRow('Backups', /^stream_ORDERS\.json/)).click();
    await eventually(async () => assert.match(await vscode.editorText(), /"name": "ORDERS"/));
    await vscode.screenshotInBothThemes('backups');
    await vscode.collapseTreeRow('Backups', setRow);

    // The view's menu ignores the focused row. Its dialog starts in the workspace, not in the backup of the open file.
    await vscode.runTitleMenuEntry('Backups', 'Open Backup Folder…');
    const folderInput = vscode.page.locator('input.input[placeholder="Folder path"]');
    await eventually(async () => assert.equal(await folderInput.inputValue(), `${temp('workspace')}/`));
    await vscode.chooseFolder(account);
    assert.deepEqual(await menuOf(accountRow), [...backupMenu, 'Copy Path', 'Close Backup Folder']);
    await vscode.runContextMenuEntry('Backups', accountRow, 'Copy Path');
    await eventually(async () => assert.equal(await vscode.readClipboard(), account));
    await vscode.clickRowButton('Backups', accountRow, 'Close Backup Folder');
    await vscode.waitForTreeRowRemoval('Backups', accountRow);
    assert.ok(existsSync(account));

    await vscode.runContextMenuEntry('Backups', setRow, 'Reveal in Explorer View');
    const explorerRow = (name: string) =>
      vscode.page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: name });
    const revealed = explorerRow(basename(set));
    await vscode.page.locator('.explorer-folders-view .monaco-list-row.selected').and(revealed).waitFor();
    const submenu = vscode.page.locator('.monaco-menu .action-label').getByText('JetStream', { exact: true });
    await vscode.openContextMenu(revealed);
    await submenu.hover();
    await vscode.page.locator('.monaco-submenu').getByText('Verify Backup…').waitFor();
    await vscode.screenshotInBothThemes('backups-explorer');
    await vscode.page.keyboard.press('Escape');
    await vscode.page.keyboard.press('Escape');
    await vscode.openContextMenu(explorerRow('jetstream-backups'));
    assert.equal(await submenu.count(), 0);
  });

  it('removes an abandoned set with its button, deletes a damaged set with Delete, and renames a set with F2', async () => {
    const vscode = await openBackupsView();
    await vscode.view('Backups').getByText('Add a backup location').waitFor();

    const damaged = backdateSet(await createSampleSet(backups(), ['EVENTS']), '2026-01-02');
    truncateSync(join(damaged, 'data', 'EVENTS', 'stream.tar.s2'), 5);
    const kept = await createSampleSet(backups(), ['A', 'B', 'C'], ['C']);
    const abandoned = await createAbandonedSet(backups(), temp('staging'));
    const damagedRow = /^2026-01-0.*damaged/;
    const keptRow = /incomplete/;
    await vscode
      .view('Backups')
      .getByRole('treeitem', { name: /^2026-01-0.*, damaged/ })
      .waitFor();
    await vscode.page
      .locator('.activitybar')
      .getByRole('tab', { name: /JetStream.*1 backup damaged/ })
      .waitFor();
    await vscode.screenshotInBothThemes('backups-damaged');

    await vscode.clickRowButton('Backups', /abandoned$/, 'Remove Abandoned Backup…');
    await vscode.waitForDialog('Remove this abandoned backup?');
    await vscode.answerDialog('Remove');
    await vscode.waitForTreeRowRemoval('Backups', /abandoned/);
    assert.ok(!existsSync(abandoned));

    await (await vscode.treeRow('Backups', damagedRow)).click();
    await vscode.page.keyboard.press('Delete');
    await vscode.waitForDialog(/Delete the backup of local taken at 2026-01/);
    await vscode.screenshot('backups-delete');
    await vscode.answerDialog('Delete');
    // VS Code on a server has no trash, so the deletion is permanent and needs a typed confirmation.
    await vscode.waitForInputPrompt(/so the deletion cannot be undone\. Type delete to confirm/);
    await vscode.typeInput('delete');
    await vscode.waitForTreeRowRemoval('Backups', damagedRow);
    assert.ok(!existsSync(damaged));
    assert.ok(existsSync(kept));

    await (await vscode.treeRow('Backups', keptRow)).click();
    await vscode.page.keyboard.press('F2');
    await vscode.waitForInputPrompt(/Enter a new name/);
    await vscode.typeInput('before-migration');
    await vscode.treeRow('Backups', /^before-migrationincomplete/);
    assert.match(await vscode.readRowTooltip('Backups', keptRow), /2 of 3 streams/);
  });

  it('restores a missing stream from its latest backup in three clicks', async () => {
    const url = await startSampleServer();
    await createBackup(url, 'local', backups());
    await createBackup(url, 'unknown', backups());
    const orders = await readStream(url, 'ORDERS');
    await deleteStream(url, 'ORDERS');
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    const groupMenu = ['Show Backup History', 'Prune Backups…', 'Copy All Backups to…', ...fileMenu];
    assert.deepEqual(await vscode.readMenuEntries('Backups', /^unknown1 backup/), groupMenu);

    await vscode.clickRowButton('Backups', /^local1 backup/, 'Restore Streams…');
    await vscode.quickInput.locator('.monaco-list-row').filter({ hasText: 'local · 3 streams' }).click();
    await vscode.review.waitFor(/ORDERS will be restored/);
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored .* into local/);
    assert.deepEqual(await readStream(url, 'ORDERS'), orders);

    await vscode.runContextMenuEntry('Backups', /^unknown1 backup/, 'Prune Backups…');
    await vscode.page.locator('.quick-input-title').getByText('Prune the backups of unknown').waitFor();
  });

  it('lists a backup that is created in a window without a workspace', async () => {
    const url = await startSampleServer();
    const chosen = temp('chosen');
    mkdirSync(join(chosen, 'other'), { recursive: true });
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url } }), (each) => each.close());
    await vscode.openWithoutFolder();
    await vscode.openContainer('JetStream');

    await vscode.runContextMenuEntry('Contexts', /^local/, 'Back Up Account');
    await vscode.chooseFolder(chosen);
    await vscode.waitForNotification(/Backed up and verified 3 streams/);
    assert.equal(readdirSync(join(chosen, 'local')).filter(isSetFolderName).length, 1);
    const setRow = /\d3 streams/;
    await vscode.treeRow('Backups', setRow);
    await vscode.clickNotification(/Backed up and verified 3 streams/, 'Open Folder');
    await vscode.view('Backups').locator('.monaco-list-row.focused').filter({ hasText: setRow }).waitFor();
    await vscode.treeRow('Backups', /^ORDERS500 messages/);
    await vscode.screenshotInBothThemes('backups-no-workspace');
  });
});
