import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import type { BackupSetWriter } from '../../src/engine/backupSet/write/writeSet';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { natsCliOk, oldNatsBackup } from '../support/servers/natsCli';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { deleteStream, makeSampleStreams, readStream } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { hasArchiveV2, natsServerVersions } from '../support/servers/tools';
import { untilTaken } from '../support/vscode/untilTaken';
import type { VscodePage } from '../support/vscode/vscodePage';
import { content, newSet, writeData } from '../unit/backupSet/sampleSet';

const version = natsServerVersions.at(-1) ?? '';
const archive = hasArchiveV2(version) ? 'stream.arc.s2' : 'stream.tar.s2';

/** What is done with a backup. */
const backupMenu = [
  'Verify Backup…',
  'Restore Streams…',
  'Export as .tgz…',
  'Extract into a Stopped Server…',
  'Compare with Live',
  'Restore Configuration…',
  'Compare Configuration of Two Backups…',
];

/** What is done with a set as a whole. */
const setMenu = ['Copy Backup to…', 'Rename Backup…', 'Delete Backup…', 'Prune Backups…'];

describe('the Backups tree by clicks', () => {
  let folder: string;
  let backups: string;
  let elsewhere: string;
  /** The set of the first backup. */
  let set: string;
  let abandoned: string;
  let writing: BackupSetWriter;
  let server: NatsServer;
  let vscode: VscodePage;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clicks-'));
    backups = join(folder, 'workspace', 'jetstream-backups');
    elsewhere = join(folder, 'elsewhere');
    server = await startNatsServer({ version });
    await makeSampleStreams(server.url);
    vscode = await openWithContexts(folder, { local: { url: server.url } });
    await vscode.openContainer('JetStream');
    await vscode.view('Contexts').locator('.pane-header').click();
  });
  after(async () => {
    await vscode?.close();
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('says in an empty view what to do', async () => {
    for (const name of ['Back Up Account', 'Open Backup Folder']) {
      await vscode.view('Backups').getByRole('button', { name }).waitFor();
    }
  });

  it('shows what appears on the disk, whoever wrote it', async () => {
    set = (await runBackup(backupRequest(plainSettings(server.url, 'local'), backups))).result.directory ?? '';
    await vscode.treeRow('Backups', /^local(just now|\d+ min ago) · 3 streams · 154 KiB$/);
    const cli = ['--server', server.url];
    await natsCliOk([...cli, 'stream', 'backup', 'ORDERS', join(backups, 'by-cli')]);
    await vscode.treeRow('Backups', /^by-cli(just now|\d+ min ago) · ORDERS · 500 messages · \d+ KiB$/);
    await natsCliOk([...cli, 'account', 'backup', join(elsewhere, 'account'), '--force']);
    await makeIncompleteSet();
    await vscode.treeRow('Backups', /^local.* · 498 of 500 streams · /);
    abandoned = await makeAbandonedSet();
    await vscode.treeRow('Backups', /^localabandoned, can be removed$/);
    writing = await newSet(backups, ['A']);
    await vscode.treeRow('Backups', /^localbeing written$/);
  });

  it('opens a set down to its files', async () => {
    await vscode.expandTreeRow('Backups', /3 streams/);
    await vscode.expandTreeRow('Backups', /^ORDERS500 messages · \d+ KiB$/);
    await vscode.treeRow('Backups', /^stream_ORDERS\.json/);
    await vscode.widenSideBar(560);
    const tooltip = await vscode.rowTooltip('Backups', /^ORDERS500/);
    assert.match(tooltip, /State: Verified to the last record while it was backed up\.\n.*Consumers: 2\n/s);
    const usual = [...backupMenu, 'Reveal in Explorer View', 'Copy Path'];
    assert.deepEqual(await vscode.menuEntries('Backups', /3 streams/), [...usual, ...setMenu]);
    assert.deepEqual(await vscode.menuEntries('Backups', /being written/), usual.slice(backupMenu.length));
    await (await vscode.treeRow('Backups', /^stream_ORDERS\.json/)).click();
    await eventually(async () => assert.match(await vscode.editorText(), /"name": "ORDERS"/));
  });

  it('opens a file of a set to be read, compared and restored, and never to be worked on', async () => {
    const lenses = vscode.page.locator('.codelens-decoration a');
    await lenses.filter({ hasText: 'Restore Configuration…' }).waitFor();
    assert.deepEqual(await lenses.allInnerTexts(), ['Compare with Live', 'Restore Configuration…']);
    const file = join(set, 'config', 'stream_ORDERS.json');
    const before = readFileSync(file, 'utf8');
    await vscode.page.locator('.editor-instance .view-line').first().click();
    await vscode.page.keyboard.type('x');
    await vscode.page
      .locator('.monaco-editor-overlaymessage')
      .filter({ hasText: /read-only/ })
      .waitFor();
    await vscode.screenshotInBothThemes('backups-read-only');
    assert.equal(readFileSync(file, 'utf8'), before);
  });

  it('never offers the folder of the backup that is open in the editor to write into', async () => {
    await vscode.contextMenu('Backups', /^ORDERS500/, 'Export as .tgz…');
    // Of this server's archives no such files can be made, which is said before a folder is asked for.
    if (hasArchiveV2(version)) await vscode.notification(/in another form than any server has on its disk/);
    await vscode.titleButton('Backups', 'Open Backup Folder…');
    const begin = vscode.page.locator('input.input[placeholder="Folder path"]');
    await eventually(async () => assert.equal(await begin.inputValue(), `${join(folder, 'workspace')}/`));
    await vscode.page.keyboard.press('Escape');
    await begin.waitFor({ state: 'hidden' });
  });

  it('shows the messages of a stream', async () => {
    await vscode.contextMenu('Backups', /^EVENTS54/, 'Show Messages');
    await eventually(async () => assert.match(await vscode.editorText(), /EVENTS in the backup\s+\S+\s+59 /));
    await vscode.page.locator('.codelens-decoration a').filter({ hasText: 'Subject: All' }).waitFor();
    await vscode.screenshotInBothThemes('backups-messages');
    await vscode.runCommand('View: Close All Editors');
  });

  it('verifies by a click, and says what is damaged', async () => {
    await vscode.contextMenu('Backups', /^by-cli/, 'Verify Backup…');
    await vscode.notification('by-cli is whole: 1 stream, 500 messages.');
    await vscode.treeRow('Backups', /^by-cli/);
    const damaged = join(backups, 'local', '2026-01-02T03-04-05Z');
    cpSync(set, damaged, { recursive: true });
    const manifest = readFileSync(join(damaged, 'manifest.json'), 'utf8');
    writeFileSync(join(damaged, 'manifest.json'), manifest.replace(/"started": "\d{4}-\d\d/, '"started": "2026-01'));
    truncateSync(join(damaged, 'data', 'EVENTS', archive), 100);
    // Its size says so before anybody verifies it.
    await vscode
      .view('Backups')
      .getByRole('treeitem', { name: /^local, damaged, .* · 3 streams/ })
      .waitFor();
    await vscode.page
      .locator('.activitybar')
      .getByRole('tab', { name: /JetStream.*1 backup damaged/ })
      .waitFor();
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.runCommand('JetStream: Verify Backup…');
    await vscode.quickInput.locator('.monaco-list-row').filter({ hasText: '2026-01-02T03-04-05Z' }).click();
    await vscode.notification(/2026-01-02T03-04-05Z\) is not whole\. data\/EVENTS\/stream\.\w+\.s2: /);
    const old = /^local\d+ days ago · 3 streams · 154 KiB/;
    await vscode.collapseTreeRow('Backups', /^local(just now|\d+ min ago) · 3 streams · 154 KiB/);
    await vscode.expandTreeRow('Backups', old);
    await vscode
      .view('Backups')
      .getByRole('treeitem', { name: /^EVENTS, damaged, 54 messages/ })
      .waitFor();
    const reason = await vscode.rowTooltip('Backups', /^EVENTS54/);
    assert.match(reason, /100 bytes long, but the manifest says \d+\./);
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.screenshotInBothThemes('backups');
    await vscode.collapseTreeRow('Backups', old);
    await vscode.expandTreeRow('Backups', /^local(just now|\d+ min ago) · 3 streams · 154 KiB/);
  });

  it('removes what is abandoned', async () => {
    await vscode.rowButton('Backups', /abandoned/, 'Remove Abandoned Backup…');
    await vscode.dialog('Remove this abandoned backup?');
    await vscode.answerDialog('Remove');
    await vscode.treeRowGone('Backups', /abandoned/);
    assert.ok(!existsSync(abandoned));
    await writing.discard();
    await vscode.treeRowGone('Backups', /being written/);
  });

  it('restores a stream from its row', async () => {
    const before = await readStream(server.url, 'EVENTS');
    await deleteStream(server.url, 'EVENTS');
    await vscode.contextMenu('Backups', /^EVENTS54/, 'Restore Streams…');
    await vscode.dialog(/Restore EVENTS into local\?/);
    await vscode.answerDialog('Restore');
    await vscode.notification(/Read back and equal to the backup/);
    assert.deepEqual(await readStream(server.url, 'EVENTS'), before);
  });

  it('opens a folder outside of the workspace and takes it off the list', async () => {
    // The focused row has nothing to do with it.
    await (await vscode.treeRow('Backups', /^by-cli/)).click();
    await vscode.titleButton('Backups', 'Open Backup Folder…');
    await vscode.chooseFolder(join(elsewhere, 'account'));
    await vscode.treeRow('Backups', /^account.* · 3 streams/);
    await vscode.screenshot('backups-opened');
    const usual = [...backupMenu, 'Copy Path', 'Remove from List'];
    assert.deepEqual(await vscode.menuEntries('Backups', /^account.* · 3 streams/), usual);
    await vscode.contextMenu('Backups', /^account.* · 3 streams/, 'Copy Path');
    await eventually(async () => assert.equal(await vscode.clipboard(), join(elsewhere, 'account')));
    await vscode.rowButton('Backups', /^account.* · 3 streams/, 'Remove from List');
    await vscode.treeRowGone('Backups', /^account.* · 3 streams/);
    assert.ok(existsSync(join(elsewhere, 'account')));
  });

  it('offers on a folder of the old command line what can be done with each stream', async () => {
    await oldNatsBackup(server.url, join(backups, 'old'));
    await vscode.expandTreeRow('Backups', /^old.* · data of 1 stream, configuration of 3/);
    await vscode.treeRow('Backups', /^EVENTSconfiguration only/);
    await vscode.widenSideBar(560);
    await vscode.screenshotInBothThemes('backups-old');
    const configuration = ['Compare with Live', 'Restore Configuration…', 'Compare Configuration of Two Backups…'];
    const whole = await vscode.menuEntries('Backups', /^old.* · data/);
    assert.deepEqual(whole.slice(0, 2), ['Verify Backup…', 'Restore Streams…']);
    for (const title of configuration) assert.ok(whole.includes(title), whole.join());
    const without = await vscode.menuEntries('Backups', /^EVENTSconfiguration only/);
    assert.deepEqual(without.slice(0, 3), configuration);
    assert.ok(!without.includes('Restore Streams…'));
  });

  it('shows the row of a backup that is opened and is in the list already', async () => {
    await vscode.runCommand('JetStream: Open Backup Folder…');
    await vscode.chooseFolder(join(backups, 'local', '2026-11-23T12-00-00Z'));
    const row = vscode.view('Backups').locator('.monaco-list-row.focused');
    await row.filter({ hasText: '498 of 500' }).waitFor();
    await vscode.collapseTreeRow('Backups', /498 of 500/);
    assert.equal(await vscode.view('Backups').getByText('498 of 500').count(), 1);
  });

  it('reveals a set in the Explorer, where it has one menu, and other folders none', async () => {
    await vscode.contextMenu('Backups', /498 of 500/, 'Reveal in Explorer View');
    const row = (name: string) =>
      vscode.page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: name });
    const revealed = row('2026-11-23T12-00-00Z');
    await vscode.page.locator('.explorer-folders-view .monaco-list-row.selected').and(revealed).waitFor();
    const entry = vscode.page.locator('.monaco-menu .action-label').getByText('JetStream', { exact: true });
    await vscode.openContextMenu(revealed);
    await entry.hover();
    await vscode.page.locator('.monaco-submenu').getByText('Verify Backup…').waitFor();
    await vscode.screenshotInBothThemes('backups-explorer');
    await vscode.page.keyboard.press('Escape');
    await vscode.page.keyboard.press('Escape');
    await vscode.openContextMenu(row('jetstream-backups'));
    assert.equal(await entry.count(), 0);
    await vscode.page.keyboard.press('Escape');
  });

  it('renames by F2, shows what pruning would remove, and deletes by the Delete key', async () => {
    await vscode.openContainer('JetStream');
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.runCommand('JetStream: Prune Backups…');
    await vscode.pickQuickPick('Other…');
    await vscode.typeInput('last 1');
    await vscode.quickInput.getByText('There are newer verified backups of all that it holds.').waitFor();
    await vscode.screenshotInBothThemes('backups-prune');
    await untilTaken(
      () => vscode.page.keyboard.press('Escape'),
      () => vscode.quickInput.isHidden(),
    );

    const old = /^local\d+ days ago · 3 streams · 154 KiB/;
    await (await vscode.treeRow('Backups', old)).click();
    await vscode.page.keyboard.press('Delete');
    await vscode.dialog(/Delete the backup of local of 2026-01/);
    await vscode.screenshot('backups-delete-dark');
    await vscode.answerDialog('Delete');
    // VS Code on a server has no trash.
    await vscode.inputPrompt(/nothing brings back what is deleted\. Type delete to confirm/);
    await vscode.screenshot('backups-delete-for-good');
    await vscode.typeInput('delete');
    await vscode.treeRowGone('Backups', old);
    assert.ok(!existsSync(join(backups, 'local', '2026-01-02T03-04-05Z')));
    assert.ok(existsSync(set));

    // Last: the renamed set takes the focus when it is shown, and its streams push other sets out of sight.
    await (await vscode.treeRow('Backups', /498 of 500/)).click();
    await vscode.page.keyboard.press('F2');
    await vscode.inputPrompt(/Its name from now on/);
    await vscode.screenshot('backups-rename');
    await vscode.typeInput('before-migration');
    await vscode.treeRow('Backups', /^before-migration.* · 498 of 500 streams/);
  });

  it('keeps and shows a backup that is made without a workspace', async () => {
    await vscode.openWithoutFolder();
    await vscode.openContainer('JetStream');
    const chosen = join(folder, 'chosen');
    mkdirSync(join(chosen, 'other'), { recursive: true });
    await vscode.contextMenu('Contexts', /^local/, 'Back Up Account…');
    await vscode.pickQuickPick('Configuration and data');
    await vscode.chooseFolder(chosen);
    await vscode.notification(new RegExp(`Backed up and verified 3 streams.* Written to ${join(chosen, 'local')}/`));
    await vscode.treeRow('Backups', /^local.* · 3 streams/);
    await vscode.clickNotification(/Backed up and verified 3 streams/, 'Open Folder');
    const opened = vscode
      .view('Backups')
      .locator('.monaco-list-row.focused')
      .filter({ hasText: /^local.* · 3 streams/ });
    await opened.waitFor();
    await vscode.treeRow('Backups', /^ORDERS500 messages/);
    await vscode.screenshotInBothThemes('backups-no-workspace');
  });

  /** A set of 500 streams, of which a run got all but two. */
  async function makeIncompleteSet(): Promise<void> {
    const names = Array.from({ length: 500 }, (_, index) => `S${String(index).padStart(3, '0')}`);
    const failed = { S007: 'failed', S123: 'failed' } as const;
    const large = await newSet(backups, names);
    for (const name of names) if (!(name in failed)) await writeData(large, name);
    await large.finish(content(names, failed));
  }

  /** What a process leaves that was killed while it wrote. */
  async function makeAbandonedSet(): Promise<string> {
    const { path } = await newSet(elsewhere, ['A']);
    const ended = spawn(process.execPath, ['-e', ''], { stdio: 'ignore' });
    await once(ended, 'exit');
    const owner = JSON.parse(readFileSync(join(path, 'owner.json'), 'utf8')) as object;
    writeFileSync(join(path, 'owner.json'), JSON.stringify({ ...owner, pid: ended.pid }));
    const moved = join(backups, 'local', basename(path));
    renameSync(path, moved);
    rmSync(dirname(path), { recursive: true });
    return moved;
  }
});
