import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import { noteSummaries } from '../../src/engine/jobs/run/planNotes';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { natsServerVersions } from '../support/servers/tools';
import { createBigStream } from '../support/streams/bigStream';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('a user who has not read the manual', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const streams = ['AUDIT', 'EVENTS', 'INVOICES', 'ORDERS', 'PAYMENTS'];
  let url: string;

  const backUp = () => createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
  const deleteStream = (name: string) => withClient(url, (_, jsm) => jsm.streams.delete(name));
  const fill = (name: string, count: number) =>
    withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name });
      for (let id = 0; id < count; id += 1) await nc.jetstream().publish(name, `${id} of ${count}`);
    });

  async function openContext(address = url) {
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url: address } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^ORDERS/);
    return vscode;
  }

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop()));
    for (const name of streams) await fill(name, 30);
  });

  it('finds the main jobs in the Command Palette and the tree', async () => {
    const vscode = await openContext();
    // The palette renders only the rows of its first screen.
    const firstScreen = (await vscode.findMatchingCommands('NATS JetStream')).join();
    assert.match(firstScreen, /Add Backup Location.*Back Up Account.*Export Configuration.*Restore Streams/);
    assert.doesNotMatch(firstScreen, /Prune|Private Key/);
    for (const word of ['Export', 'Update'])
      assert.match((await vscode.findMatchingCommands(`jetstream ${word}`))[0] ?? '', new RegExp(`^NATS.*${word}`));
    await vscode.searchPalette('jetstream');
    await vscode.quickPickRow('NATS JetStream: Back Up Account').waitFor();
    await vscode.screenshot('newcomer-palette');

    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.treeRow('Contexts', /^Accountbackup/);
    await vscode.treeRow('Contexts', /^ORDERS30 messages/);
    await eventually(async () =>
      assert.match((await vscode.findMatchingCommands('nats prune')).join(), /Prune Backups/),
    );
    await vscode.screenshot('newcomer-tree');
    await (await vscode.treeRow('Contexts', /^Configuration files/)).click();
    await vscode.quickInput.getByText('Configuration files of shop').waitFor();
    await vscode.page.keyboard.press('Enter');
    await vscode.treeRow('Contexts', /^Configuration filesin sync/);
    await vscode.expandTreeRow('Contexts', /^Configuration files/);
    await vscode.treeRow('Contexts', /^AUDIT$/);
    await vscode.collapseTreeRow('Contexts', /^Configuration files/);
    await fill('RETURNS', 1);
    await vscode.treeRow('Contexts', /^Account5 of 6 backed up/);
  });

  it("reviews a stream's configuration with a click, which also expands its row", async () => {
    await withClient(url, (_, jsm) =>
      jsm.consumers.add('ORDERS', { durable_name: 'billing', ack_policy: AckPolicy.Explicit }),
    );
    const vscode = await openContext();
    const { page } = vscode;
    const click = async (tab: RegExp) => {
      await (await vscode.treeRow('Contexts', /^ORDERS30/)).locator('.label-name').click();
      await vscode.treeRow('Contexts', /^billing/);
      await page.getByRole('tab', { name: tab, selected: true }).waitFor();
      await eventually(async () => assert.match(await vscode.editorText(), /"name": "ORDERS"/));
      assert.equal(await page.locator('.sidebar .monaco-list:focus-within').count(), 1);
      await vscode.collapseTreeRow('Contexts', /^ORDERS30/);
    };
    await click(/^stream_ORDERS \(live in shop\)\.json.*preview/);
    assert.equal(await page.locator('.codelens-decoration a').filter({ hasText: 'Apply to shop' }).count(), 0);

    await (await vscode.treeRow('Contexts', /^Configuration files/)).click();
    await vscode.pickQuickPick('jetstream-backups/shop/config');
    await vscode.treeRow('Contexts', /^Configuration filesin sync/);
    await vscode.runCommand('View: Close All Editors');
    await click(/^stream_ORDERS\.json.*preview/);
    await page.locator('.codelens-decoration a').filter({ hasText: 'Apply to shop' }).waitFor();
  });

  it("gets from the server's read-only configuration to a file that can be edited", async () => {
    const vscode = await openContext();
    const { page } = vscode;
    const lens = (title: string) => page.locator('.codelens-decoration a').filter({ hasText: title });
    const click = async (row: RegExp) => await (await vscode.treeRow('Contexts', row)).locator('.label-name').click();
    const waitForFile = async (name: RegExp) => {
      await page.getByRole('tab', { name, selected: true }).waitFor();
      await lens('Apply to shop').waitFor();
    };
    await click(/^ORDERS30/);
    await lens('Export as File to Edit…').waitFor();
    await vscode.screenshot('newcomer-live-configuration');
    await lens('Export as File to Edit…').click();
    await vscode.pickQuickPick('jetstream-backups/shop/config');
    await waitForFile(/^stream_ORDERS\.json/);
    await vscode.treeRow('Contexts', /^Configuration filesin sync/);
    await vscode.screenshot('newcomer-exported-file');

    // A later export adds only its stream, and does not ask about the edits of other files.
    const orders = temp('workspace', 'jetstream-backups', 'shop', 'config', 'stream_ORDERS.json');
    writeFileSync(orders, readFileSync(orders, 'utf8').replace('"max_msgs": -1', '"max_msgs": 5'));
    for (const name of ['REFUNDS', 'RETURNS']) await fill(name, 1);
    await vscode.treeRow('Contexts', /^Configuration files1 differs/);
    await click(/^RETURNSno file/);
    await lens('Export as File to Edit…').click();
    await waitForFile(/^stream_RETURNS\.json/);
    await vscode.treeRow('Contexts', /^RETURNS1 message/);

    await vscode.runContextMenuEntry('Contexts', /^ORDERSdiffers/, 'Show Configuration');
    await lens('Open File to Edit').click();
    await waitForFile(/^stream_ORDERS\.json/);

    await click(/^REFUNDSno file/);
    await lens('Export as File to Edit…').waitFor();
    await deleteStream('REFUNDS');
    await eventually(async () => assert.match(await vscode.editorText(), /REFUNDS\sno\slonger\sexists/));
    await lens('to Edit').waitFor({ state: 'hidden' });
    await vscode.screenshot('newcomer-deleted-configuration');
  });

  it('gets all messages back after deleting a stream', async () => {
    await backUp();
    await fill('ORDERS', 70);
    const vscode = await openContext();
    const remove = async (command: string) => {
      await vscode.runContextMenuEntry('Contexts', /^ORDERS100/, command);
      await vscode.quickInput.getByPlaceholder('Back up ORDERS in shop first?').waitFor();
      await vscode.screenshot(`newcomer-${command.split(' ')[0]!.toLowerCase()}-prompt`);
      await vscode.pickQuickPick('Back up first, then delete');
      await vscode.waitForInputPrompt(/Type ORDERS/);
      await vscode.typeInput('ORDERS');
    };
    await remove('Delete Stream…');
    await vscode.waitForNotification(/Deleted stream ORDERS/);
    await vscode.screenshot('newcomer-deleted');
    await vscode.clickNotification(/Deleted stream ORDERS/, 'Undo…');
    await vscode.review.waitFor(/ORDERS will be restored: 100 messages/);
    await vscode.review.close();

    await vscode.runContextMenuEntry('Backups', /\d5 streams/, 'Restore Streams…');
    await vscode.review.waitFor(/Restore ORDERS into shop.*4 streams will be skipped/s);
    await vscode.screenshot('newcomer-one-missing');
    await vscode.review.close();

    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.quickInput
      .locator('.monaco-list-row.focused', { hasText: 'shop · newest messages of ORDERS' })
      .waitFor();
    await vscode.screenshot('newcomer-default-backup');
    await vscode.page.keyboard.press('Enter');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored ORDERS into shop: 100 messages/);

    await remove('Purge Stream…');
    await vscode.clickNotification(/Deleted 100 messages/, 'Undo…');
    await vscode.review.waitFor(/100 to bring back/);
  });

  it('gets one notification without a warning for a complete repair', async () => {
    const setTheme = (value: string) =>
      withClient(url, async (nc) => {
        const bucket = await nc.jetstream().views.kv('settings');
        await bucket.put(value, 'seen');
        await bucket.put('theme', value);
      });
    await setTheme('dark');
    await backUp();
    for (const name of [...streams, 'KV_settings']) await deleteStream(name);
    for (const name of streams) await fill(name, 5);
    await setTheme('light');
    const vscode = await openContext();
    await vscode.clickNotification(/6 streams lost data/, 'Restore Lost Streams…');
    await vscode.review.waitFor(/6 streams will be merged/);
    await vscode.screenshot('newcomer-repair-review');
    await vscode.review.waitFor('of "theme" is kept.');
    assert.deepEqual(await vscode.review.frame.locator('li.warning').allInnerTexts(), [noteSummaries.pause]);
    await vscode.review.repair('Restore', 'shop');
    const result = await vscode.waitForNotification(/Merged 6 streams in shop.*restart the clients/);
    await vscode.screenshot('newcomer-repaired');
    assert.equal(await result.locator('.codicon-info').count(), 1);
    assert.equal(await result.locator('.monaco-button').count(), 2);
    await eventually(async () => assert.equal((await vscode.notifications()).length, 1));
    await vscode.clickNotification(/Merged 6 streams/, 'Show Details');
    await vscode.waitForDialog(/Replace KV_settings…/);
    await vscode.screenshot('newcomer-repair-details');
  });

  it('learns that a replace which lost its connection was rolled back', async () => {
    await backUp();
    await fill('ORDERS', 70);
    let shouldDrop = false;
    const hold = (bytes: Buffer) => {
      if (!shouldDrop || !bytes.includes('PUB $JS.API.STREAM.RESTORE.ORDERS ')) return undefined;
      shouldDrop = false;
      relay.dropConnections();
      return undefined;
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    const vscode = await openContext(relay.url);
    await vscode.runContextMenuEntry('Backups', /\d5 streams/, 'Restore Streams…');
    await vscode.review.replace('ORDERS', 'Replace', /Up to 70/);
    await vscode.waitForInputPrompt(/ORDERS will be deleted/);
    shouldDrop = true;
    await vscode.typeInput('ORDERS');
    const result = await vscode.waitForNotification(/The restore failed/);
    await vscode.screenshot('newcomer-rolled-back');
    assert.match(await result.innerText(), /, and ORDERS was rolled back to its previous state\./);
    assert.doesNotMatch(await result.innerText(), /more problem/);
    await vscode.clickNotification(/rolled back/, 'Try Again');
    await vscode.review.row('ORDERS').getByText('100 messages').waitFor();
  });

  it('is offered the merge that completes an upload which was canceled on a slow link', async () => {
    await createBigStream(url, { name: 'BIG', megabytes: 24, keepsFormat: true });
    await backUp();
    await deleteStream('BIG');
    const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 512 * 1024 });
    cleanUp(relay, (each) => each.cut());
    const vscode = await openContext(relay.url);
    await vscode.runContextMenuEntry('Backups', /\d6 streams/, 'Restore Streams…');
    await vscode.review.waitFor(/BIG will be restored/);
    await vscode.review.press('Restore');
    await relay.waitForBytes(3 * 2 ** 20);
    await (await vscode.waitForNotification(/MiB of/)).hover();
    await vscode.clickNotification(/MiB of/, 'Cancel');
    // The server's reply to the cancellation waits behind the chunks in flight.
    const result = await vscode.waitForNotification(/left all or part of stream BIG/);
    await vscode.screenshot('newcomer-canceled');
    assert.match(await result.innerText(), /Merge BIG…/);
  });

  it('sees the name of a stream that has vanished', async () => {
    await backUp();
    for (const name of streams) await deleteStream(name);
    for (const name of streams.filter((each) => each !== 'EVENTS')) await fill(name, 1);
    const vscode = await openContext();
    await vscode.treeRow('Contexts', /^Missing: EVENTS$/);
    await vscode.waitForNotification(/5 streams lost data in shop: AUDIT, EVENTS,/);
    await vscode.screenshot('newcomer-alarm');
  });
});
