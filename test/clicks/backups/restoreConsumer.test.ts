import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { consume, createConsumer, createNumberedStream, deleteConsumer } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('Restore Consumer by clicks', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is offered by the file of a deleted consumer, as a restore is by the file of a deleted stream', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    for (const name of ['ORDERS', 'AUDIT']) await createNumberedStream(url, name, 60);
    await createConsumer(url, 'ORDERS', 'billing');
    await consume(url, 'ORDERS', 'billing', 40);
    const set = await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
    cpSync(join(set, 'config'), join(set, '..', 'config'), { recursive: true });
    await deleteConsumer(url, 'ORDERS', 'billing');
    await withClient(url, (_, jsm) => jsm.streams.delete('AUDIT'));
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.expandTreeRow('Contexts', /^Configuration files.*2 not on the server/);

    await vscode.clickRowButton('Contexts', /^billing/, 'Restore Consumer…');
    await vscode.pickQuickPick('Sequence 41');
    await vscode.answerDialog('Restore');
    await vscode.waitForNotification(/billing continues at sequence 41 of ORDERS/);

    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.waitForTreeRowRemoval('Contexts', /^billing/);
    assert.match(await vscode.readRowTooltip('Contexts', /^AUDIT/, 'deleted-stream-file'), /A backup has its messages/);
    await vscode.clickRowButton('Contexts', /^AUDIT/, 'Restore Lost Streams…');
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/Restored AUDIT into shop: 60 messages/);
  });

  it('recreates a deleted consumer from its stream, and rewinds it from the Backups view', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createNumberedStream(url, 'ORDERS', 60);
    for (const name of ['billing', 'shipping']) await createConsumer(url, 'ORDERS', name);
    await consume(url, 'ORDERS', 'billing', 40);
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.waitForNotification(/Backed up and verified/);
    await deleteConsumer(url, 'ORDERS', 'billing');

    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Restore Consumer…');
    await vscode.quickPickRow('shipping').waitFor();
    await vscode.screenshot('restore-consumer-choose');
    await vscode.pickQuickPick('billing');
    await vscode.quickPickRow('Sequence 41').waitFor();
    await vscode.screenshot('restore-consumer-position');
    await vscode.pickQuickPick('Sequence 41');
    await vscode.waitForDialog(/billing: is missing, and is created at sequence 41/);
    await vscode.screenshot('restore-consumer-plan');
    await vscode.answerDialog('Restore');
    await vscode.waitForNotification(/billing continues at sequence 41 of ORDERS/);
    assert.equal((await consume(url, 'ORDERS', 'billing', 10))[0], 41);

    await vscode.expandTreeRow('Backups', /\dORDERS/);
    await vscode.expandTreeRow('Backups', /^ORDERS/);
    await vscode.runContextMenuEntry('Backups', /^billing/, 'Restore Consumer…');
    await vscode.waitForDialog(/billing: moves from sequence 51 to 41/);
    await vscode.answerDialog('Restore');
    await vscode.waitForNotification(/It was at sequence 51/);
    await vscode.screenshot('restore-consumer-done');
    assert.deepEqual(await consume(url, 'ORDERS', 'billing', 1), [41]);
  });
});
