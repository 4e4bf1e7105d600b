import assert from 'node:assert/strict';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { gap, saved, useMirrorSite } from '../../support/engine/useMirrorSite';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('the repair of a stream with a mirror in the workbench', () => {
  let server: NatsServer;
  beforeEach(async () => (server = await startNatsServer({ version: newestVersion })));
  const site = useMirrorSite(() => server.url);
  const cleanUp = useCleanUp();
  afterEach(() => server.stop());

  async function reviewRepair(mirror: object, lose: () => Promise<unknown>) {
    await site.create();
    await site.addMirror(mirror);
    await site.addConsumer('worker');
    await site.awaitMirror(await site.publish(saved));
    await site.consume('worker');
    await createBackup(server.url, 'shop', site.temp('workspace', 'jetstream-backups'));
    await site.awaitMirror(await site.publish(gap));
    await site.consume('worker', 10);
    await lose();
    const vscode = cleanUp(await openWithContexts(site.temp(), { shop: { url: server.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(480);
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^shop.*lost data/);
    await vscode.clickRowButton('Contexts', /^shop/, 'Restore Lost Streams…');
    return vscode;
  }

  it('returns the messages since the backup', async () => {
    const vscode = await reviewRepair({}, () => site.purge());
    await vscode.review.waitFor(/Mirror COPY provides 50 messages/);
    await vscode.screenshot('mirror-repair-review');
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/70 messages/);
    await vscode.screenshot('mirror-repair-result');
    assert.deepEqual(await site.payloads(), [...saved, ...gap]);
    assert.deepEqual(await site.consume('worker'), gap.slice(10));
  });

  it('offers the merge of a mirror that it has left out', async () => {
    const vscode = await reviewRepair({ max_msgs: 30 }, () => site.recreate());
    await vscode.review.waitFor(/Mirror COPY may have later messages/);
    await vscode.screenshot('mirror-left-out-review');
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/Mirror COPY/);
    await vscode.screenshot('mirror-left-out-result');
    await vscode.clickNotification(/Mirror COPY/, 'Merge from Mirror COPY…');
    await vscode.review.waitFor(/Mirror COPY provides 30 messages/);
    await vscode.screenshot('mirror-requested-review');
    await vscode.review.press('Merge');
    await vscode.waitForInputPrompt(/Type its name to confirm/);
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/30 messages/);
    assert.deepEqual(await site.payloads(), [...saved, ...gap.slice(20)]);
  });
});
