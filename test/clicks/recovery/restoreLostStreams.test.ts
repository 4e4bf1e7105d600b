import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { readPayloads } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { awaitListening } from '../../support/streams/awaitListening';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { HistoryPage } from '../../support/vscode/pages/historyPage';
import { locatePageButton } from '../../support/vscode/pages/locatePageButton';
import { RecoveryMapPage } from '../../support/vscode/pages/recoveryMapPage';

const version = natsServerVersions.at(-1) ?? '';
const messageCounts = { AUDIT: 7, EVENTS: 50, INVOICES: 30, KV_settings: 20, ORDERS: 200, PAYMENTS: 50 };
const allStreams = Object.keys(messageCounts) as (keyof typeof messageCounts)[];
/** The streams that an application creates again after a wipe. */
const recreated = ['EVENTS', 'KV_settings', 'ORDERS'] as const;
const headline = /6 streams lost data/;

describe('Restore Lost Streams in the workbench', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  /** Starts servers with six streams, backs them up, and opens VS Code with the context expanded. */
  async function startScenario(isCluster: boolean) {
    let servers: readonly NatsServer[] = isCluster
      ? cleanUp(await startCluster({ version }), (each) => each.stop()).servers
      : [cleanUp(await startNatsServer({ version }), (each) => each.stop())];
    const url = servers[0]?.url ?? '';
    const create = (name: string, count: number) =>
      withClient(url, async (nc, jsm) => {
        const replicas = isCluster ? 3 : 1;
        if (name === 'KV_settings') await eventually(() => nc.jetstream().views.kv('settings', { replicas }));
        else await eventually(() => jsm.streams.add({ name, subjects: [`${name}.*`], num_replicas: replicas }));
        const prefix = name === 'KV_settings' ? '$KV.settings' : name;
        // The leader's subscription takes another route than its reply, so it can reach this server later.
        await awaitListening(nc, `${prefix}.probe`);
        for (let id = 0; id < count; id += 1) await nc.jetstream().publish(`${prefix}.${id}`, `${name} ${id}`);
      });
    /** Restarts every server with an empty data directory. */
    const wipe = async () => {
      await Promise.all(servers.map((server) => server.end()));
      for (const { storeDirectory } of servers) rmSync(join(storeDirectory, 'jetstream'), { recursive: true });
      servers = await Promise.all(
        servers.map(async (server) => cleanUp(await server.restart(), (each) => each.stop())),
      );
      await eventually(() => withClient(url, (_, jsm) => jsm.streams.names().next()));
    };
    for (const name of allStreams) await create(name, messageCounts[name]);
    const original = await Promise.all(allStreams.map((name) => readPayloads(url, name)));
    await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(480);
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^PAYMENTS/);
    const assertRepaired = async () => {
      await vscode.waitForNotification(/Restored 6 streams into shop: 357 messages/);
      // The result opens independently of the notification. If it were late, it would cover the next review.
      const result = vscode.page.getByRole('tab', { name: /^Information for 6 Streams/ });
      await result.getByRole('button', { name: /^Close/ }).click();
      assert.deepEqual(await Promise.all(allStreams.map((name) => readPayloads(url, name))), original);
      await vscode.treeRow('Contexts', /^PAYMENTS/);
      await vscode.waitForTreeRowRemoval('Contexts', /lost data|data loss/);
      await vscode.runCommand('Notifications: Clear All Notifications');
    };
    return { url, vscode, create, wipe, assertRepaired };
  }

  it('offers to replace the followers that were used after a wipe', async () => {
    const { url, vscode, create, wipe } = await startScenario(false);
    const followers = [
      { name: 'ARCHIVE', sources: [{ name: 'ORDERS' }] },
      { name: 'MIRROR', mirror: { name: 'ORDERS' } },
    ];
    const addFollowers = () => withClient(url, (_, jsm) => Promise.all(followers.map((each) => jsm.streams.add(each))));
    const assertFollow = async () => {
      const orders = await readPayloads(url, 'ORDERS');
      for (const { name } of followers)
        await eventually(async () => assert.deepEqual(await readPayloads(url, name), orders));
    };
    await addFollowers();
    await assertFollow();
    await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
    await wipe();
    await create('ORDERS', 5);
    await addFollowers();
    await assertFollow();

    await vscode.treeRow('Contexts', /^shop.*lost data/);
    await vscode.clickRowButton('Contexts', /^shop/, 'Restore Lost Streams…');
    await vscode.review.waitFor(/ORDERS will be merged/);
    await vscode.review.waitFor(/ARCHIVE.*MIRROR: The stream lost data, and is left with gaps/);
    await vscode.screenshot('lost-followers');
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/ARCHIVE and MIRROR are left with gaps/);
    await vscode.screenshot('lost-followers-left');
    await vscode.clickNotification(/are left with gaps/, 'Replace 2 Streams…');
    await vscode.review.waitFor(/2 streams will be restored/);
    await vscode.review.repair('Delete and Replace', 'shop');
    await vscode.waitForNotification(/Restored 2 streams/);
    await assertFollow();
  });

  for (const [topology, isCluster] of [
    ['a standalone server', false],
    ['a cluster', true],
  ] as const) {
    it(`repairs three wipes of ${topology}, the last one by replacing`, async () => {
      const { vscode, create, wipe, assertRepaired } = await startScenario(isCluster);
      const screenshot = (name: string) => vscode.screenshot(`lost-${isCluster ? 'cluster' : 'standalone'}-${name}`);

      await wipe();
      await vscode.treeRow('Contexts', /^shop.*6 streams lost data/);
      await vscode.waitForNotification(/6 streams lost data in shop: AUDIT, .* have 357 messages\./);
      await screenshot('missing');
      await vscode.clickNotification(headline, 'Restore Lost Streams…');
      await vscode.review.repair('Restore', 'shop');
      await assertRepaired();

      await wipe();
      for (const name of recreated) await create(name, 0);
      // The tree may have listed a stream before it had a leader. The command checks the server again.
      await (await vscode.treeRow('Contexts', /^Restore Lost Streams/)).click();
      await vscode.review.waitFor(/6 streams will be restored: 357 messages/);
      await screenshot('empty');
      await vscode.review.repair('Restore', 'shop');
      await assertRepaired();
      assert.doesNotMatch((await vscode.treeRows('Backups')).join(), /Safety backups/);

      await wipe();
      for (const name of recreated) await create(name, 1);
      await vscode.treeRow('Contexts', /^shop.*lost data/);
      await vscode.clickRowButton('Contexts', /^shop/, 'Restore Lost Streams…');
      await vscode.review.waitFor(/3 streams will be merged/);
      await screenshot('merge');
      await vscode.review.choose('All streams', 'Replace existing streams');
      await vscode.review.waitFor(/Up to 3 messages will then exist only in a safety backup/);
      await vscode.review.waitFor(/6 streams will be restored: 357 messages/);
      await screenshot('used');
      await vscode.review.repair('Delete and Replace', 'shop');
      await assertRepaired();
      await vscode.expandTreeRow('Backups', /^Safety backups1/);
      await vscode.expandTreeRow('Backups', /^3 streams/);
      assert.match(await vscode.readRowTooltip('Backups', /^ORDERS/), /safety backup before a replacement/);
      await screenshot('repaired');
    });
  }

  it('is offered by the backup, History, the map and the runbook after a backup of the wiped server', async () => {
    const { vscode, create, wipe, assertRepaired } = await startScenario(false);
    await vscode.collapseTreeRow('Contexts', /^shop/);
    await wipe();
    for (const name of recreated) await create(name, 0);
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Back Up Account');
    await vscode.waitForNotification(/6 streams lost data in shop/);
    await vscode.treeRow('Contexts', /^shop.*6 streams lost data/);
    assert.match(await vscode.readRowTooltip('Backups', /after loss/), /Contents: 3 streams/);

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Show Backup History');
    const history = new HistoryPage(vscode.page);
    await history.waitForHeadline(/after the data loss/);
    await history.waitForDetails(/6 streams · 357 messages/);
    await vscode.screenshot('lost-history');
    assert.ok((await vscode.notifications()).filter((text) => headline.test(text)).length <= 1);
    await vscode.runCommand('Notifications: Clear All Notifications');
    await history.frame.getByRole('alert').filter({ hasText: headline }).getByRole('button').click();
    await vscode.review.waitFor(/6 streams will be restored: 357 messages/);
    await vscode.review.close();

    await vscode.runContextMenuEntry('Backups', /after loss/, 'Restore Streams…');
    await vscode.review.choose('ORDERS', 'Replace');
    await vscode.review.waitFor(/has 200 messages from before that loss/);
    await vscode.review.close();

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    const map = new RecoveryMapPage(vscode.page);
    await map.row('AUDIT').filter({ hasText: 'data loss' }).waitFor();
    await map.waitFor(headline);
    assert.equal(await map.frame.getByRole('rowheader').filter({ hasText: 'data loss' }).count(), 6);
    await vscode.screenshot('lost-map');
    await map.button('Restore Lost Streams…').click();
    await vscode.review.waitFor(/6 streams will be restored: 357 messages/);
    await vscode.review.close();

    await vscode.runCommand('NATS JetStream: Open Runbook');
    await eventually(async () => assert.match(await vscode.editorText(), headline));
    await vscode.screenshot('lost-runbook');
    await locatePageButton(vscode, 'Restore Lost Streams…').first().click();
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForTreeRowRemoval('Contexts', headline);
    await vscode.expandTreeRow('Contexts', /^shop/);
    await assertRepaired();

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Show Backup History');
    await history.waitForHeadline(/before the lost data was restored/);
    await history.waitForDetails(/6 streams · 357 messages/);
    await vscode.runCommand('NATS JetStream: Run Restore Drill');
    await vscode.page.locator('.quick-input-list .monaco-list-row.focused', { hasText: 'shop · 6 streams' }).waitFor();
    await vscode.screenshot('lost-drill');
  });

  it('follows a new plan after a refresh, and then offers the loss that remains', async () => {
    const { url, vscode, create, wipe } = await startScenario(false);
    await wipe();
    await vscode.clickNotification(headline, 'Restore Lost Streams…');
    await vscode.review.waitFor(/6 streams will be restored: 357 messages/);
    await create('ORDERS', 30);
    await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
    await withClient(url, (_, jsm) => jsm.streams.delete('ORDERS'));
    await vscode.review.press('Refresh');
    await vscode.review.waitFor(/6 streams will be restored: 187 messages/);
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/Restored 6 streams.*Another data loss is still open/);
    await vscode.screenshot('lost-remaining');
    await vscode.clickNotification(/Another data loss/, 'Restore Lost Messages of ORDERS…');
    await vscode.review.waitFor(/200 to bring back/);
  });

  it('reports an incomplete repair if the newest manifest is unreadable', async () => {
    const { url, vscode, create, wipe } = await startScenario(false);
    await create('ORDERS', 30);
    await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
    const sets = temp('workspace', 'jetstream-backups', 'shop');
    const newest = readdirSync(sets)
      .filter((name) => /^\d[^.]*$/.test(name))
      .sort()
      .at(-1);
    writeFileSync(join(sets, newest ?? '', 'manifest.json'), '{');
    await wipe();
    await vscode.clickNotification(headline, 'Restore Lost Streams…');
    await vscode.review.waitFor(/was not used, and may have other or later data/);
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/The restore is incomplete/);
    await vscode.screenshot('lost-unreadable');
    assert.doesNotMatch((await vscode.notifications()).join(), /matches the backup/);
  });

  it('plans a merge for a stream that receives a message during the review', async () => {
    const { url, vscode, create, wipe } = await startScenario(false);
    await wipe();
    await create('ORDERS', 0);
    await vscode.clickNotification(headline, 'Restore Lost Streams…');
    await vscode.review.waitFor(/6 streams will be restored/);
    await withClient(url, (nc) => nc.jetstream().publish('ORDERS.new', 'new'));
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/The restore is incomplete\. Stream ORDERS was not replaced/);
    await vscode.review.waitFor(/ORDERS will be merged/);
    await vscode.screenshot('lost-overtaken');
    const text = await vscode.review.frame.locator('body').innerText();
    assert.ok(text.split(/\s+/).length < 140, text);
    await vscode.review.toggleDetails('ORDERS');
    await vscode.review.field('ORDERS', 'Point in time').waitFor();
    assert.equal(await vscode.review.field('ORDERS', 'Cluster').count(), 0);
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/Merged ORDERS in shop/);
    assert.deepEqual((await readPayloads(url, 'ORDERS')).slice(199), ['ORDERS 199', 'new']);
  });

  it('shows a repair that also merges the safety backup of an earlier one as one merge', async () => {
    const { url, vscode } = await startScenario(false);
    const purgeAndReview = async (unsaved: number, newer: number) => {
      await withClient(url, async (nc, jsm) => {
        for (let id = 0; id < unsaved; id += 1) await nc.jetstream().publish('ORDERS.unsaved');
        await jsm.streams.purge('ORDERS');
        for (let id = 0; id < newer; id += 1) await nc.jetstream().publish('ORDERS.new');
      });
      await vscode.runCommand('Notifications: Clear All Notifications');
      await vscode.treeRow('Contexts', /^shop.*lost data/);
      await vscode.clickRowButton('Contexts', /^shop/, 'Restore Lost Streams…');
    };
    await purgeAndReview(10, 252);
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/Merged ORDERS in shop/);
    await vscode.waitForTreeRowRemoval('Contexts', /lost data|data loss/);

    await purgeAndReview(23, 5);
    await vscode.review.waitFor(/452 to bring back/);
    await vscode.review.waitFor(/ 33 messages between sequences 201 and 485 cannot return/);
    await vscode.screenshot('lost-again-review');
    await vscode.review.repair('Restore', 'shop');
    await vscode.waitForNotification(/Merged ORDERS in shop.*452 messages/);
    await vscode.screenshot('lost-again-result');

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Show Backup History');
    const history = new HistoryPage(vscode.page);
    const restores = history.cell(/^ORDERS, .*, Restore$/);
    await restores.last().click();
    await history.waitForDetails(/Merged 452 messages into ORDERS.* 33 messages/);
    assert.equal(await restores.count(), 2);
    await vscode.screenshot('lost-again-history');
  });

  it('offers a safety backup that has newer messages, and leaves no loss after a rollback and a wipe', async () => {
    const { url, vscode, wipe, assertRepaired } = await startScenario(false);
    await withClient(url, async (nc) => {
      for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('ORDERS.new');
    });
    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Roll Back Stream…');
    await vscode.waitForInputPrompt(/Drop all messages after/);
    await vscode.typeInput('210');
    await vscode.answerDialog('Roll Back');
    await vscode.waitForInputPrompt(/ORDERS will lose 10 messages/);
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Rolled back ORDERS/);
    await wipe();
    await vscode.clickNotification(headline, 'Restore Lost Streams…');
    await vscode.review.waitFor(/The safety backup from .* has newer messages.* up to sequence 220/);
    await vscode.screenshot('lost-safety');
    await vscode.review
      .row('ORDERS')
      .getByRole('button', { name: /^Use the safety backup/ })
      .click();
    await vscode.review.waitFor(/6 streams will be restored: 377 messages/);
    await vscode.review
      .row('ORDERS')
      .getByRole('button', { name: /^Use the backup/ })
      .click();
    await vscode.review.waitFor(/6 streams will be restored: 357 messages/);
    await vscode.review.repair('Restore', 'shop');
    await assertRepaired();
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await new RecoveryMapPage(vscode.page).waitFor('6 streams healthy');
  });
});
