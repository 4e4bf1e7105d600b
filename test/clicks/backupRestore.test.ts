import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { startRelay, type Relay } from '../support/servers/relay';
import { deleteStream, makeSampleStreams, readStream, withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { natsServerVersions } from '../support/servers/tools';
import type { VscodePage } from '../support/vscode/vscodePage';

const version = natsServerVersions.at(-1) ?? '';

for (const theme of ['dark', 'light'] as const) {
  describe(`backup and restore by clicks, ${theme}`, () => {
    let folder: string;
    let server: NatsServer;
    let slow: Relay;
    let vscode: VscodePage;

    before(async () => {
      folder = mkdtempSync(join(tmpdir(), 'clicks-'));
      server = await startNatsServer({ version });
      await makeSampleStreams(server.url);
      await makeBigStream(server.url);
      slow = await startRelay({ target: `127.0.0.1:${server.port}`, bytesPerSecond: 512 * 1024 });
      vscode = await openWithContexts(
        folder,
        { local: { url: server.url }, slow: { url: slow.url } },
        { settings: { 'jetstream.progress': theme === 'dark' ? 'notification' : 'log' }, theme },
      );
    });
    after(async () => {
      await vscode?.close();
      await slow?.cut();
      await server?.stop();
      rmSync(folder, { recursive: true, force: true });
    });

    it('backs up an account, says what was kept, and restores a stream of it', async () => {
      await vscode.runCommand('JetStream: Back Up Account…');
      await vscode.pickQuickPick('local');
      await vscode.pickQuickPick('Configuration and data');
      await vscode.notification(/Backed up and verified 4 streams/);
      await vscode.screenshot(`backup-done-${theme}`);

      const before = await readStream(server.url, 'ORDERS');
      await deleteStream(server.url, 'ORDERS');
      await vscode.runCommand('Notifications: Clear All Notifications');
      await vscode.runCommand('JetStream: Restore Streams…');
      await vscode.quickPickRow('Choose a Folder…').waitFor();
      await vscode.screenshot(`restore-backups-${theme}`);
      await vscode.pickNewestBackup();
      await vscode.quickPickRow('ORDERS').waitFor();
      await vscode.screenshot(`restore-streams-${theme}`);
      await vscode.untickAll();
      await vscode.pickMany(['ORDERS']);
      await vscode.quickPickRow('slow').waitFor();
      await vscode.screenshot(`restore-contexts-${theme}`);
      await vscode.clickInTitle('Back');
      await vscode.quickPickRow('ORDERS').waitFor();
      // What was ticked still is, and nothing else.
      await vscode.quickInput.getByText('1 Selected').waitFor();
      await vscode.pickMany([]);
      await vscode.pickQuickPick('local');
      await vscode.dialog(/Restore ORDERS into local\?/);
      await vscode.screenshot(`restore-plan-${theme}`);
      await vscode.answerDialog('Restore');
      await vscode.notification(/Read back and equal to the backup/);
      await vscode.screenshot(`restore-done-${theme}`);
      await eventually(async () => assert.match(await vscode.editorText(), /Information for Stream ORDERS/));
      // It would close the palette, and take what is typed into a terminal.
      assert.equal(await vscode.page.locator('.monaco-editor.focused').count(), 0, 'the page has taken the focus');
      assert.deepEqual(await readStream(server.url, 'ORDERS'), before);
    });

    const backUpSlowly = async (stream: string) => {
      await vscode.runCommand('JetStream: Back Up Streams…');
      await vscode.pickQuickPick('slow');
      await vscode.pickMany([stream]);
    };

    it('is cancelled by a click and keeps nothing', async () => {
      await vscode.runCommand('Notifications: Clear All Notifications');
      await backUpSlowly('BIG');
      if (theme === 'dark') {
        const running = await vscode.notification(/MiB of/);
        await vscode.screenshot(`backup-running-${theme}`);
        await running.hover();
        await running.getByRole('button', { name: 'Cancel' }).click();
      } else {
        await makeBigStream(server.url, 'OTHER');
        await backUpSlowly('OTHER');
        const item = (stream: string) =>
          vscode.page.locator('.statusbar-item').filter({ hasText: new RegExp(`Backing up ${stream} of slow \\d+ %`) });
        await item('OTHER').waitFor();
        await item('BIG').waitFor();
        await vscode.screenshot(`backup-running-${theme}`);
        await item('OTHER').click();
        await vscode.notification(/Nothing was kept\. OTHER was cancelled/);
        await item('BIG').click();
      }
      await vscode.notification(/Nothing was kept\. BIG was cancelled/);
      await vscode.screenshot(`backup-cancelled-${theme}`);
      assert.deepEqual(readdirSync(join(folder, 'workspace', 'jetstream-backups')), ['local']);
    });

    if (theme === 'light') return;
    it('replaces a stream that exists, once its name is typed', async () => {
      const backedUp = await readStream(server.url, 'EVENTS');
      await withClient(server.url, (nc) => nc.jetstream().publish('events.late', 'after the backup'));
      await vscode.runCommand('Notifications: Clear All Notifications');
      await vscode.runCommand('JetStream: Restore Streams…');
      await vscode.pickNewestBackup();
      await vscode.quickPickRow('EVENTS').waitFor();
      await vscode.untickAll();
      await vscode.pickMany(['EVENTS']);
      await vscode.pickQuickPick('local');
      await vscode.screenshot('replace-choice');
      await vscode.pickQuickPick('Replace it…');
      await vscode.dialog(/with 1 message that is newer than the backup/);
      await vscode.screenshot('replace-plan');
      await vscode.answerDialog('Restore');
      await vscode.inputPrompt(/EVENTS is replaced\. Type its name to confirm/);
      await vscode.typeInput('EVENTS');
      await vscode.notification(/The EVENTS that was there is kept in jetstream-backups\//);
      await vscode.screenshot('replace-done');
      assert.deepEqual(await readStream(server.url, 'EVENTS'), backedUp);
    });

    it('ends in order when the window is loaded anew', async () => {
      await backUpSlowly('BIG');
      await vscode.notification(/MiB of/);
      const backups = () => readdirSync(join(folder, 'workspace', 'jetstream-backups'));
      assert.deepEqual(backups(), ['local', 'slow']);
      await vscode.open();
      await eventually(() => assert.deepEqual(backups(), ['local']));
    });
  });
}

/** 20 MB that do not compress, so that a slow link shows. */
async function makeBigStream(url: string, name = 'BIG'): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await jsm.streams.add({ name, subjects: [name] });
    const js = nc.jetstream();
    const body = Buffer.concat(Array.from({ length: 8 }, () => crypto.getRandomValues(new Uint8Array(64 * 1024))));
    for (let count = 0; count < 35; count += 1) await js.publish(name, body);
  });
}
