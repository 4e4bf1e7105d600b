import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createSampleSet } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { natsServerVersions } from '../support/servers/tools';
import { createBigStream } from '../support/streams/bigStream';
import { deleteStream, createSampleStreams, readStream, withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('backup and restore in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let server: NatsServer;

  beforeEach(async () => {
    server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
  });

  it('backs up an account, restores a deleted stream, and replaces a stream after its name is typed', async () => {
    const { url } = server;
    await createSampleStreams(url);
    const orders = await readStream(url, 'ORDERS');
    const events = await readStream(url, 'EVENTS');
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url }, other: { url } }), (each) => each.close());
    const beginRestore = async () => {
      await vscode.runCommand('NATS JetStream: Restore Streams…');
      await vscode.pickNewestBackup();
    };

    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.pickQuickPick('local');
    await vscode.waitForNotification(/Backed up and verified 3 streams/);
    await vscode.screenshotInBothThemes('backup-done');

    await deleteStream(url, 'ORDERS');
    await beginRestore();
    await vscode.quickPickRow('other').waitFor();
    await vscode.clickQuickInputButton('Back');
    await vscode.pickNewestBackup();
    await vscode.pickQuickPick('local');
    await vscode.review.waitFor(/ORDERS will be restored.*2 streams will be skipped/);
    await vscode.screenshot('restore-plan');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/The restored state was read back and matches the backup/);
    await eventually(async () => assert.match(await vscode.editorText(), /Information for Stream ORDERS/));
    // The result editor must not take the focus, which would close an open palette and capture keys that are meant for
    // a terminal.
    assert.equal(await vscode.page.locator('.monaco-editor.focused').count(), 0, 'the result editor took the focus');
    await vscode.screenshotInBothThemes('restore-done');
    assert.deepEqual(await readStream(url, 'ORDERS'), orders);

    await withClient(url, (nc) => nc.jetstream().publish('events.late', 'after the backup'));
    await beginRestore();
    await vscode.pickQuickPick('local');
    await vscode.review.replace(
      'EVENTS',
      'Replace',
      /Up to 1.*This deletes EVENTS on the server, after a safety backup/s,
    );
    await vscode.screenshot('replace-plan');
    await vscode.waitForInputPrompt(/EVENTS will be deleted and replaced\. Type its name to confirm/);
    await vscode.typeInput('EVENTS');
    await vscode.waitForNotification(/EVENTS, with up to 1 message that .* was backed up to jetstream-backups\//);
    await vscode.screenshot('replace-done');
    assert.deepEqual(await readStream(url, 'EVENTS'), { ...events, lastSeq: events.lastSeq + 1 });
  });

  it('leaves no files if a backup is canceled from the status bar, by a window reload, or from its notification', async () => {
    // Each backup would take over 90 seconds through the relay.
    for (const name of ['BIG', 'OTHER']) await createBigStream(server.url, { name, megabytes: 48 });
    const relay = await startRelay({ target: `127.0.0.1:${server.port}`, bytesPerSecond: 512 * 1024 });
    cleanUp(relay, (each) => each.cut());
    const backupFolder = temp('workspace', 'jetstream-backups');
    await createSampleSet(backupFolder, ['KEPT']);
    const settings = { 'jetstream.progress': 'log' };
    const vscode = await openWithContexts(temp(), { slow: { url: relay.url } }, { settings });
    cleanUp(vscode, (each) => each.close());
    const beginBackup = async (stream: string) => {
      await vscode.runCommand('NATS JetStream: Back Up Streams…');
      await vscode.pickMany([stream]);
    };
    const statusBarItem = (stream: string) =>
      vscode.page.locator('.statusbar-item').filter({ hasText: new RegExp(`Backing up ${stream} from slow \\d+ %`) });

    await beginBackup('BIG');
    await beginBackup('OTHER');
    await statusBarItem('OTHER').waitFor();
    await statusBarItem('BIG').waitFor();
    await vscode.screenshot('backup-running-status-bar');
    await statusBarItem('OTHER').click();
    await vscode.waitForNotification(/The backup of OTHER was canceled\. Nothing was saved/);
    await statusBarItem('BIG').click();
    await vscode.waitForNotification(/The backup of BIG was canceled\. Nothing was saved/);
    assert.deepEqual(readdirSync(backupFolder), ['local']);

    await beginBackup('BIG');
    await statusBarItem('BIG').waitFor();
    await eventually(() => assert.deepEqual(readdirSync(backupFolder), ['local', 'slow']));
    // The reloaded window starts with this setting.
    mkdirSync(temp('workspace', '.vscode'));
    writeFileSync(temp('workspace', '.vscode', 'settings.json'), '{ "jetstream.progress": "notification" }');
    await vscode.open();
    await eventually(() => assert.deepEqual(readdirSync(backupFolder), ['local']));

    await beginBackup('BIG');
    const progress = await vscode.waitForNotification(/MiB of/);
    await vscode.screenshot('backup-running');
    await progress.hover();
    await progress.getByRole('button', { name: 'Cancel' }).click();
    await vscode.waitForNotification(/The backup of BIG was canceled\. Nothing was saved/);
    await vscode.screenshot('backup-canceled');
    assert.deepEqual(readdirSync(backupFolder), ['local']);
  });
});
