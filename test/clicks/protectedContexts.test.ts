import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { startRelay, type Relay } from '../support/servers/relay';
import { deleteStream, makeSampleStreams, readStream } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { natsServerVersions } from '../support/servers/tools';
import { untilTaken } from '../support/vscode/untilTaken';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('protected contexts by clicks', () => {
  let folder: string;
  let server: NatsServer;
  /** Tells whether anybody has connected. */
  let link: Relay;
  /** The same of a context that only schedules and tasks use. */
  let idleLink: Relay;
  let vscode: VscodePage;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clicks-'));
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await makeSampleStreams(server.url);
    link = await startRelay({ target: `127.0.0.1:${server.port}` });
    idleLink = await startRelay({ target: `127.0.0.1:${server.port}` });
    const settings = {
      'jetstream.protectedContexts': ['prod*'],
      'jetstream.readOnlyContexts': ['archive'],
      // Then the text of a terminal is in the page.
      'terminal.integrated.gpuAcceleration': 'off',
    };
    const contexts = { 'prod-eu': { url: link.url }, archive: { url: idleLink.url }, dev: { url: server.url } };
    const tasks = [{ label: 'Save the archive', type: 'jetstream', action: 'backup', context: 'archive' }];
    mkdirSync(join(folder, 'workspace', '.vscode'), { recursive: true });
    writeFileSync(join(folder, 'workspace', '.vscode', 'tasks.json'), JSON.stringify({ version: '2.0.0', tasks }));
    vscode = await openWithContexts(folder, contexts, { settings });
    await vscode.openContainer('JetStream');
  });
  after(async () => {
    await vscode?.close();
    await link?.cut();
    await idleLink?.cut();
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('connect only when asked, also when the window opens again', async () => {
    await vscode.expandTreeRow('Contexts', 'prod-eu');
    await vscode.treeRow('Contexts', /^Connect/);
    await vscode.screenshotInBothThemes('protected-context');
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', 'prod-eu');
    await vscode.treeRow('Contexts', /^Connect/);
    assert.equal(link.sent + link.received, 0, 'somebody connected');
    await (await vscode.treeRow('Contexts', /^Connect/)).click();
    await vscode.treeRow('Contexts', /^ORDERS/);
    await vscode.screenshotInBothThemes('protected-context-connected');
  });

  it('want their name typed before anything is written there', async () => {
    await vscode.contextMenu('Contexts', /^ORDERS/, 'Back Up Streams…');
    await vscode.notification(/Backed up and verified 1 stream/);
    const before = await readStream(server.url, 'ORDERS');
    await deleteStream(server.url, 'ORDERS');
    await vscode.runCommand('Notifications: Clear All Notifications');

    await vscode.contextMenu('Contexts', 'prod-eu', 'Restore Streams…');
    await vscode.pickNewestBackup();
    await vscode.dialog(/Restore ORDERS into prod-eu\?/);
    await vscode.answerDialog('Restore');
    await vscode.inputPrompt(/prod-eu is protected\. Type its name to confirm/);
    await vscode.typeInput('prod');
    await vscode.inputPrompt(/Type prod-eu to confirm/);
    await vscode.screenshot('protected-context-name');
    await vscode.typeInput('prod-eu');
    await vscode.notification(/Read back and equal to the backup/);
    assert.deepEqual(await readStream(server.url, 'ORDERS'), before);
  });

  it('are never written to where they are read-only', async () => {
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.contextMenu('Contexts', 'archive', 'Restore Streams…');
    await vscode.notification(/"archive" is read-only: nothing is changed there/);
    await vscode.screenshot('read-only-context');
  });

  it('are backed up by a schedule only after a yes', async () => {
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.contextMenu('Contexts', /^archive/, 'Schedule Backups…');
    await vscode.pickQuickPick('Every 6 hours');
    await vscode.pickQuickPick('Configuration and data');
    await vscode.treeRow('Contexts', /^archive.*backup due/);
    assert.equal(idleLink.sent + idleLink.received, 0, 'somebody connected');
    await vscode.clickNotification(/scheduled backup of archive is due/, 'Back Up Now');
    await vscode.treeRow('Contexts', /^archive.*next backup \d\d:\d\d/);
    await vscode.screenshot('scheduled-context');
  });

  it('are connected to by a task only after a yes', async () => {
    await untilTaken(
      () => vscode.runCommand('Tasks: Run Task'),
      () => vscode.quickPickRow('Save the archive').isVisible(),
    );
    await vscode.pickQuickPick('Save the archive');
    await vscode.dialog(/May this task connect to archive\?/);
    await vscode.screenshot('task-asks');
    await vscode.answerDialog('Cancel');
    await vscode.page.locator('.xterm-rows', { hasText: /may not connect to archive/ }).waitFor();
  });
});
