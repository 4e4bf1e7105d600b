import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { readPayloads } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { runNatsCliOrThrow } from '../support/servers/natsCli';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { HistoryPage } from '../support/vscode/pages/historyPage';

const version = natsServerVersions.at(-1) ?? '';
const streams = ['AUDIT', 'EVENTS', 'KV_settings', 'ORDERS'];

const seed = (url: string, body: string) =>
  withClient(url, async (nc, jsm) => {
    await (await nc.jetstream().views.kv('settings')).put('theme', body);
    for (const name of ['AUDIT', 'EVENTS', 'ORDERS']) {
      await jsm.streams.add({ name });
      for (let id = 0; id < 20; id += 1) await nc.jetstream().publish(name, body);
    }
    await jsm.consumers.add('ORDERS', { durable_name: 'billing', ack_policy: AckPolicy.Explicit });
  });

describe('a developer with a local server', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('wipes it, goes back ten times, and pulls a stream from a cluster', async () => {
    let server = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const { url } = server;
    const cluster = cleanUp(await startCluster({ version, name: 'east' }), (each) => each.stop());
    const wipe = async () => {
      await server.end();
      rmSync(join(server.storeDirectory, 'jetstream'), { recursive: true });
      server = cleanUp(await server.restart(), (each) => each.stop());
    };
    const publish = (subject: string) => withClient(url, (nc) => nc.jetstream().publish(subject, 'experiment'));
    const readAll = () => Promise.all(streams.map((name) => readPayloads(url, name)));
    await seed(url, 'old');
    await createBackup(url, 'local', temp('workspace', 'jetstream-backups'));
    await wipe();
    await seed(url, 'new');
    const seeded = await readAll();
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url }, prod: { url: cluster.url } }), (each) =>
      each.close(),
    );
    const { page, review } = vscode;
    const clearNotifications = () => vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(420);

    await vscode.clickRowButton('Contexts', /^local/, 'Back Up Account');
    await vscode.treeRow('Backups', /after loss/);
    const alarmed = await vscode.treeRow('Contexts', /^local.*lost data/);
    await alarmed.hover();
    assert.equal(await alarmed.getByRole('button').first().getAttribute('aria-label'), 'Back Up Account');
    await vscode.screenshot('back-alarm');
    await vscode.clickNotification(/4 streams lost data/, 'Accept Data Loss…');
    await vscode.pickMany(streams);
    await vscode.waitForDialog(/If you routinely wipe local/);
    await vscode.screenshot('back-accept');
    await vscode.answerDialog('Stop Reporting');
    await vscode.waitForTreeRowRemoval('Backups', /after loss/);
    await vscode.expandTreeRow('Contexts', /^local/);
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'SCRATCH' }));

    for (let round = 1; round <= 10; round += 1) {
      const changesBucket = round % 3 === 0;
      await publish('ORDERS');
      if (changesBucket) await publish('$KV.settings.theme');
      await clearNotifications();
      await vscode.clickRowButton('Backups', /4 streams/, 'Restore Streams…');
      await review.waitFor(changesBucket ? '2 streams will be restored' : '3 streams will be skipped as unchanged.');
      await review.waitFor('SCRATCH is not in the backup');
      await review.press('Delete and Replace');
      await vscode.waitForInputPrompt(/ORDERS will be deleted and replaced/);
      if (round === 9) await vscode.screenshot('back-review');
      await vscode.typeInput(changesBucket ? 'local' : 'ORDERS');
      await vscode.waitForNotification(/Restored .* into local/);
      if (changesBucket)
        await eventually(async () => assert.match(await vscode.editorText(), /ORDERS +20 +1 +up to 1 +matches/));
      if (round === 9) await vscode.screenshot('back-report');
      assert.deepEqual(await readAll(), seeded);
    }

    await wipe();
    await clearNotifications();
    await vscode.clickRowButton('Contexts', /^local/, 'Restore Streams…');
    await vscode.quickPickRow('Older Safety Backups…').waitFor();
    const rows = vscode.quickInput.locator('.monaco-list-row');
    assert.equal(await rows.count(), 7);
    assert.match(await rows.nth(1).innerText(), /before the data loss/);
    await vscode.screenshot('back-picker');
    await vscode.pickQuickPick('Older Safety Backups…');
    await rows.first().filter({ hasText: 'safety backup before' }).waitFor();
    await page.keyboard.press('Escape');
    await vscode.clickRowButton('Contexts', /^local/, 'Restore Streams…');
    await rows.first().filter({ hasText: 'latest backup' }).waitFor();
    await page.keyboard.press('Enter');
    await review.waitFor('4 streams will be restored');
    await vscode.screenshot('back-wiped');
    await review.press('Restore');
    await vscode.waitForNotification(/Restored 4 streams/);
    assert.deepEqual(await readAll(), seeded);

    await withClient(cluster.url, async (nc, jsm) => {
      await eventually(() =>
        jsm.streams.add({ name: 'INVOICES', num_replicas: 3, placement: { cluster: 'east', tags: [] } }),
      );
      await eventually(() => nc.jetstream().publish('INVOICES', 'invoice', { msgID: '1' }));
    });
    await clearNotifications();
    await vscode.runCommand('NATS JetStream: Copy Streams to Context…');
    await vscode.pickQuickPick('prod');
    await vscode.pickMany(['INVOICES']);
    await vscode.pickQuickPick('local');
    await review.waitFor(/The replicas are reduced to 1.*INVOICES will be copied/s);
    await vscode.screenshot('back-replicas');
    await review.press('Copy');
    await vscode.waitForNotification(/Restored INVOICES into local/);
    assert.deepEqual(await readPayloads(url, 'INVOICES'), ['invoice']);

    await clearNotifications();
    await vscode.clickRowButton('Backups', /^local/, 'Show Backup History');
    const history = new HistoryPage(page);
    await history.waitForHeadline(/The last backup succeeded [^,]*$/);
    await history.frame.getByText('also has 10 older safety backups').waitFor();
    await vscode.screenshot('back-history');
    for (const view of ['Contexts', 'Backups']) assert.doesNotMatch((await vscode.treeRows(view)).join(), /loss|lost/);

    await vscode.runContextMenuEntry('Backups', /^Safety backups/, 'Delete Backup…');
    await vscode.waitForDialog('Delete 13 backups?');
    await vscode.screenshot('back-delete');
    await vscode.answerDialog('Delete');
    await vscode.waitForInputPrompt(/Type delete to confirm/);
    await vscode.typeInput('delete');
    await vscode.waitForTreeRowRemoval('Backups', /^Safety backups/);
    await eventually(() =>
      assert.equal(
        readdirSync(temp('workspace', 'jetstream-backups', 'local')).filter((name) => /^\d/.test(name)).length,
        2,
      ),
    );
  });

  it('restores the fixtures of a repository, and learns how to add one', async () => {
    const { url } = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    await seed(url, 'fixture');
    mkdirSync(temp('workspace', '.git'), { recursive: true });
    mkdirSync(temp('workspace', 'testdata', 'other'), { recursive: true });
    await runNatsCliOrThrow(['--server', url, 'stream', 'backup', 'ORDERS', temp('workspace', 'orders')]);
    const vscode = cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    const { page, review } = vscode;
    await vscode.runCommand('NATS JetStream: Add Context…');
    await vscode.waitForInputPrompt(/leave empty for localhost \(Press/);
    await vscode.typeInput(url);
    await vscode.pickQuickPick('None');
    await vscode.waitForInputPrompt(/Context name/);
    await vscode.typeInput('local');
    await vscode.expandTreeRow('Contexts', /^ORDERS/);
    await (await vscode.treeRow('Contexts', /^billing/)).click();
    await eventually(async () => assert.match(await vscode.editorText(), /Information for Consumer billing/));
    await vscode.screenshot('back-consumer');

    await vscode.clickNotification(/was saved and works/, 'Back Up Account');
    await vscode.runCommand('NATS JetStream: Copy Backup to…');
    await vscode.pickNewestBackup();
    await vscode.chooseFolder(temp('workspace', 'testdata'));
    await vscode.waitForNotification(/Git ignores these files/);
    await vscode.screenshot('back-copy');
    await vscode.clickNotification(/Git ignores/, 'Export as .tgz…');
    await vscode.quickPickRow('ORDERS').waitFor();
    await page.keyboard.press('Escape');

    await vscode.openContainer('Explorer');
    const file = (name: RegExp) => page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: name });
    await file(/^orders/).click();
    for (const name of [/^backup\.json/, /^stream\..*\.s2/, /^orders/]) {
      await deleteStream(url, 'ORDERS');
      await vscode.runCommand('Notifications: Clear All Notifications');
      await vscode.openContextMenu(file(name));
      await vscode.screenshot('back-explorer');
      await vscode.chooseMenuEntry('Restore Streams…');
      await review.press('Restore');
      await vscode.waitForNotification(/Restored ORDERS into local: 20 messages/);
    }
  });
});
