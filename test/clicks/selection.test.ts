import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describeAge } from '../../src/extension/ui/format';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { natsServerVersions } from '../support/servers/tools';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('rows of several backups by clicks', () => {
  let folder: string;
  let server: NatsServer;
  let vscode: VscodePage;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clicks-'));
    const backups = join(folder, 'workspace', 'jetstream-backups');
    mkdirSync(join(folder, 'workspace'));
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, async (nc, jsm) => {
      for (const name of ['CACHE', 'KV_CONF']) await jsm.streams.add({ name, subjects: [name] });
      for (const day of ['2026-11-23', '2026-11-24']) {
        for (const name of ['CACHE', 'KV_CONF']) await nc.jetstream().publish(name, day);
        await nc.jetstream().publish('CACHE', day);
        await backUp(backups, day);
      }
    });
    vscode = await openWithContexts(folder, { local: { url: server.url } });
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(560);
    for (const day of ['2026-11-23', '2026-11-24']) {
      const age = describeAge(Date.parse(`${day}T12:00:00Z`), Date.now());
      await vscode.expandTreeRow('Backups', new RegExp(`^local${age} · 2 streams`));
    }
  });
  after(async () => {
    await vscode?.close();
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') await vscode.screenshot('selection-failed');
  });

  /** A set as if it had been made at noon of a day. */
  async function backUp(backups: string, day: string): Promise<void> {
    const { result } = await runBackup(backupRequest(plainSettings(server.url, 'local'), backups));
    const made = result.directory ?? '';
    const manifest = join(made, 'manifest.json');
    const text = readFileSync(manifest, 'utf8');
    writeFileSync(manifest, text.replace(/"started": "[^"]*"/, `"started": "${day}T12:00:00Z"`));
    renameSync(made, join(dirname(made), `${day}T12-00-00Z`));
  }

  const messagesOf = (stream: string) =>
    withClient(server.url, async (_, jsm) => (await jsm.streams.info(stream)).state.messages);

  it('stay selected when a command reads them again', async () => {
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.selectTreeRows('Contexts', [/^CACHE/, /^KV_CONF/]);
    await vscode.contextMenu('Contexts', /^KV_CONF/, 'Refresh');
    await vscode.openContextMenu(await vscode.treeRow('Contexts', /^KV_CONF/));
    const selected = vscode.view('Contexts').locator('.monaco-list-row.selected .label-name');
    assert.deepEqual(await selected.allInnerTexts(), ['CACHE', 'KV_CONF']);
    await vscode.chooseMenuEntry('Back Up Streams…');
    await vscode.notification(/Backed up and verified 2 streams/);
    // A new row comes into that view: VS Code knows none of its rows while it reads them again.
    await vscode.treeRow('Backups', /^local.*(just now|min ago) · 2 streams/);
    await vscode.collapseTreeRow('Contexts', /^local/);
    await vscode.runCommand('Notifications: Clear All Notifications');
  });

  it('restores each stream from the backup that its row is in, and names both', async () => {
    for (const name of ['CACHE', 'KV_CONF']) await deleteStream(server.url, name);
    await vscode.selectTreeRows('Backups', [/^CACHE2 messages/, /^KV_CONF2 messages/]);
    await vscode.contextMenu('Backups', /^KV_CONF2 messages/, 'Restore Streams…');
    const dialog = await vscode.dialog(/Restore 2 streams into local\?/);
    const text = await dialog.innerText();
    await vscode.screenshot('selection-restore');
    assert.match(text, /backup of local of 2026-11-23 \d\d:00:00[^]*CACHE: 2 messages/);
    assert.match(text, /backup of local of 2026-11-24 \d\d:00:00[^]*KV_CONF: 2 messages/);
    await vscode.answerDialog('Restore');
    await vscode.notification(/Read back and equal to the backup/);
    assert.deepEqual([await messagesOf('CACHE'), await messagesOf('KV_CONF')], [2, 2]);
    for (const name of ['CACHE', 'KV_CONF']) await deleteStream(server.url, name);
    await vscode.runCommand('Notifications: Clear All Notifications');
  });

  it('makes one plan of their configuration, which names both', async () => {
    await vscode.selectTreeRows('Backups', [/^CACHE2 messages/, /^KV_CONF2 messages/]);
    await vscode.contextMenu('Backups', /^KV_CONF2 messages/, 'Restore Configuration…');
    await eventually(async () => {
      // A narrow page breaks its lines.
      const text = (await vscode.editorText()).replace(/\s+/g, ' ');
      assert.match(
        text,
        /From the backup of local of 2026-11-24 \d\d:00:00 \(KV_CONF\); the backup of local of 2026-11-23 \d\d:00:00 \(CACHE\)/,
      );
      assert.match(text, /2 to create\. Nothing has been sent/);
    });
    await vscode.workDone();
    // The diffs open beside the plan, which then has the focus again.
    await vscode.page.locator('.tab').filter({ hasText: 'live ↔ after Apply' }).waitFor();
    await vscode.page
      .locator('.editor-group-container.active .tab')
      .filter({ hasText: /^Plan for local$/ })
      .waitFor();
    await vscode.screenshot('selection-plan');
  });

  it('acts on the clicked row alone where that is not selected', async () => {
    await vscode.contextMenu('Backups', /^CACHE4 messages/, 'Restore Streams…');
    const dialog = await vscode.dialog(/Restore CACHE into local\?/);
    const text = await dialog.innerText();
    assert.match(text, /From the backup of local of 2026-11-24 \d\d:00:00:\s+✓ CACHE: 4 messages/);
    assert.ok(!text.includes('2026-11-23'), text);
    await vscode.answerDialog('Cancel');
  });

  it('refuses one stream of two backups, and names these', async () => {
    await vscode.selectTreeRows('Backups', [/^CACHE2 messages/, /^CACHE4 messages/]);
    await vscode.contextMenu('Backups', /^CACHE4 messages/, 'Restore Streams…');
    await vscode.notification(
      /CACHE is selected in the backup of local of 2026-11-24 \d\d:00:00 and in the backup of local of 2026-11-23/,
    );
    await vscode.screenshot('selection-refused');
  });

  it('restores no other stream than the selected one, where a backup lacks that', async () => {
    await withClient(
      server.url,
      async (_, jsm) => void (await jsm.streams.add({ name: 'YOUNG', subjects: ['young'] })),
    );
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.contextMenu('Contexts', /^YOUNG/, 'Restore Streams…');
    await vscode.pickNewestBackup();
    await vscode.notification(/There is no data of YOUNG in the backup of local of .*\. Choose another backup\./);
    await deleteStream(server.url, 'YOUNG');
    await vscode.collapseTreeRow('Contexts', /^local/);
    await vscode.runCommand('Notifications: Clear All Notifications');
  });
});
