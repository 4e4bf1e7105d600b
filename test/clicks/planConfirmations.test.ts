import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StorageType, type StreamConfig } from 'nats';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { writeFiles } from '../support/disk/writeFiles';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { startNatsServer } from '../support/servers/natsServer';
import { newestV1Version } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('the confirmation of a plan', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  let url: string;
  let vscode: VscodePage;

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop()));
  });

  const waitForLine = (text: RegExp) => vscode.page.locator('.view-line').filter({ hasText: text }).first().waitFor();
  const publish = (count: number) =>
    withClient(url, (nc) => Promise.all(Array.from({ length: count }, () => nc.jetstream().publish('ORDERS'))));

  async function createOrders(fields: Partial<StreamConfig> = {}): Promise<void> {
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', ...fields }));
    await publish(15);
  }

  async function applyFiles(files: Record<string, object>): Promise<void> {
    writeFiles(folder('workspace'), {
      '.vscode/settings.json': { 'jetstream.configurationFolders': { prod: 'nats' } },
    });
    writeFiles(folder('workspace', 'nats'), files);
    vscode = cleanUp(await openWithContexts(folder(), { prod: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^prod/);
    await vscode.runContextMenuEntry('Contexts', /^Configuration files/, 'Apply Configuration (Create or Update)…');
  }

  it('counts the messages again, and the applied plan has the number that was deleted', async () => {
    await createOrders();
    await applyFiles({ 'orders.json': { name: 'ORDERS', max_msgs: 10 } });
    await waitForLine(/DELETES\s5\smessages/);
    await publish(2000);
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.waitForDialog(/ORDERS: 2,005 messages/);
    await vscode.screenshot('recount-dialog');
    await vscode.answerDialog('Back Up and Delete…');
    await vscode.waitForInputPrompt(/ORDERS will lose 2,005 messages/);
    await publish(100);
    await vscode.typeInput('ORDERS');
    await waitForLine(/Deleted\s2,105\smessages/);
    await waitForLine(/The\ssafety\sbackup\sof\sORDERS/);
    await vscode.screenshot('recount-applied');
  });

  it('offers no backup that is impossible, and lists a seal and a consumer that skips messages', async () => {
    await createOrders({ storage: StorageType.Memory });
    const mail = { durable_name: 'mail', ack_policy: 'explicit', deliver_policy: 'new' };
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'EVENTS' });
      await jsm.consumers.add('EVENTS', mail as object);
      await nc.jetstream().publish('EVENTS');
      const settings = { ...plainSettings(url), context: 'prod' };
      await runBackup(backupRequest(settings, folder('workspace', 'jetstream-backups'), { streams: ['EVENTS'] }));
      await jsm.consumers.delete('EVENTS', 'mail');
    });
    await applyFiles({
      'orders.json': { name: 'ORDERS', storage: 'memory', max_msgs: 10 },
      'events.json': { name: 'EVENTS', sealed: true },
      'mail.json': { stream_name: 'EVENTS', ...mail },
    });
    await waitForLine(/SEALS\sEVENTS/);
    await waitForLine(/SKIPS\smessages/);
    await vscode.screenshot('effects-plan');
    await locatePageButton(vscode, 'Apply (3)').click();
    await vscode.waitForDialog(
      /EVENTS will be sealed.*mail of EVENTS will skip.*Memory streams have no safety backup/s,
    );
    await vscode.screenshot('effects-dialog');
    assert.equal(await vscode.page.getByRole('button', { name: 'Back Up and Delete…' }).count(), 0);
    await vscode.answerDialog('Delete Without Backup…');
    await vscode.waitForInputPrompt(/ORDERS will lose 5 messages/);
    await vscode.typeInput('ORDERS');
    await vscode.waitForInputPrompt(/EVENTS will be sealed/);
    await vscode.page.getByText('Confirm changes in prod (2/2)').waitFor();
    await vscode.screenshot('effects-confirmation');
    await vscode.typeInput('EVENTS');
    await vscode.waitForNotification(/1 created, 2 updated, 5 messages deleted/);
    await vscode.screenshot('effects-applied');
  });

  it('deletes the selected consumer without a file to make room for its successor', async () => {
    await createOrders({ retention: RetentionPolicy.Workqueue });
    await withClient(url, (_, jsm) =>
      jsm.consumers.add('ORDERS', { durable_name: 'old', ack_policy: AckPolicy.Explicit }),
    );
    await applyFiles({
      'orders.json': { name: 'ORDERS', retention: 'workqueue' },
      'new.json': { durable_name: 'new', ack_policy: 'explicit' },
    });
    await locatePageButton(vscode, 'Delete Items Without Files…').waitFor();
    await vscode.screenshot('deletion-offer');
    await locatePageButton(vscode, 'Delete Items Without Files…').click();
    await vscode.pickMany(['old of ORDERS']);
    await waitForLine(/DELETES\sconsumer\sold/);
    await vscode.screenshot('deletion-plan');
    await locatePageButton(vscode, 'Apply (2)').click();
    await vscode.waitForDialog(/Consumer old of ORDERS will be deleted/);
    await vscode.screenshot('deletion-dialog');
    await vscode.answerDialog('Back Up and Delete…');
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/1 created, 1 deleted/);
    const { num_pending: pending } = await withClient(url, (_, jsm) => jsm.consumers.info('ORDERS', 'new'));
    assert.equal(pending, 15);
  });

  it('deletes a stream without a file from the notification of a folder that has nothing else to apply', async () => {
    await createOrders();
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'KEPT' }));
    await applyFiles({ 'kept.json': { name: 'KEPT', subjects: ['KEPT'] } });
    await vscode.clickNotification(/Nothing to apply/, 'Delete…');
    await vscode.pickMany(['ORDERS']);
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.waitForDialog(/ORDERS will be deleted, with 15 messages/);
    await vscode.screenshot('stream-deletion-dialog');
    await vscode.answerDialog('Back Up and Delete…');
    await vscode.typeInput('ORDERS');
    await locatePageButton(vscode, 'Restore ORDERS…').waitFor();
    await vscode.screenshot('stream-deletion-applied');
    assert.deepEqual(await withClient(url, (_, jsm) => jsm.streams.names().next()), ['KEPT']);
  });
});
