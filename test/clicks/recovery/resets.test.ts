import assert from 'node:assert/strict';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { backdateSet, createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { flipBit } from '../../support/disk/flipBit';
import { useTempDir } from '../../support/disk/tempDir';
import { readPayloads } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { HistoryPage } from '../../support/vscode/pages/historyPage';
import { writeSet } from '../../unit/catalog/catalogSets';

describe('Stream resets and pruning in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const backupFolder = () => temp('workspace', 'jetstream-backups');

  async function startScenario() {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const recreateStream = (name: string, count: number) =>
      withClient(url, async (nc, jsm) => {
        await jsm.streams.delete(name).catch(() => undefined);
        await jsm.streams.add({ name, subjects: [name] });
        await Promise.all(Array.from({ length: count }, (_, id) => nc.jetstream().publish(name, `order ${id}`)));
      });
    const openWorkbench = async (address = url) => {
      const vscode = cleanUp(await openWithContexts(temp(), { shop: { url: address } }), (each) => each.close());
      await vscode.openContainer('JetStream');
      await vscode.widenSideBar(560);
      await vscode.expandTreeRow('Contexts', /^shop/);
      return vscode;
    };
    return {
      url,
      create: recreateStream,
      open: openWorkbench,
      backUp: () => createBackup(url, 'shop', backupFolder()),
    };
  }

  it('reports another server instead of a data loss, and selects no stream for a repair', async () => {
    const production = await startScenario();
    const local = await startScenario();
    await production.create('ORDERS', 200);
    await local.create('ORDERS', 30);
    await local.create('SCRATCH', 5);
    const forward = cleanUp(await startRelay({ target: new URL(local.url).host }), (each) => each.cut());
    await createBackup(forward.url, 'shop', backupFolder());
    forward.redirect(new URL(production.url).host);
    const vscode = await production.open(forward.url);
    await vscode.treeRow('Contexts', /^shop.*looks like another server/);
    await vscode.treeRow('Contexts', /^ORDERS.*backup mismatch/);
    await vscode.screenshot('other-server');
    await (await vscode.treeRow('Contexts', /^Review Mismatched Backups/)).click();
    await vscode.review.waitFor(/This looks like another server: ORDERS already had different messages/);
    for (const stream of ['ORDERS', 'SCRATCH'])
      assert.equal(await vscode.review.row(stream).locator('.action select').inputValue(), 'skip');
    await vscode.screenshot('other-server-review');
  });

  it('selects all but the mismatched stream for the repair of a standby', async () => {
    const standby = await startScenario();
    const production = await startScenario();
    await standby.create('SETTINGS', 1);
    for (const stream of ['SETTINGS', 'ORDERS']) await production.create(stream, 30);
    await production.backUp();
    const vscode = await standby.open();
    await vscode.treeRow('Contexts', /^SETTINGS.*backup mismatch/);
    await (await vscode.treeRow('Contexts', /^Restore Lost Streams/)).click();
    await vscode.review.waitFor(/This looks like another stream of the same name: SETTINGS/);
    const readAction = (stream: string) => vscode.review.row(stream).locator('.action select').inputValue();
    assert.equal(await readAction('SETTINGS'), 'skip');
    assert.notEqual(await readAction('ORDERS'), 'skip');
    await vscode.screenshot('standby-review');
  });

  it('marks the backup of another server in the backup picker and the history, and offers no repair', async () => {
    const production = await startScenario();
    const local = await startScenario();
    await production.create('ORDERS', 200);
    await local.create('ORDERS', 30);
    await local.backUp();
    await production.backUp();
    const vscode = await local.open();
    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Restore Streams…');
    await vscode.quickPickRow('The backups do not match. Choose one below.').waitFor();
    const text = await vscode.quickInput.innerText();
    assert.match(text, /· seems to be from another server.*before the mismatch of ORDERS/s);
    assert.doesNotMatch(text, /lost data|data loss/);
    await vscode.screenshot('other-server-picker');
    await vscode.page.keyboard.press('Escape');

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Show Backup History');
    await new HistoryPage(vscode.page).waitForHeadline(/seems to be from another server/);
    await vscode.screenshot('other-server-history');
  });

  it('marks a stream as reset until the user restores it or accepts the reset', async () => {
    const { url, create: recreateStream, open: openWorkbench, backUp } = await startScenario();
    await recreateStream('ORDERS', 500);
    await recreateStream('EVENTS', 20);
    await backUp();
    await recreateStream('ORDERS', 0);
    await recreateStream('EVENTS', 1);
    await backUp();
    const vscode = await openWorkbench();
    await vscode.treeRow('Contexts', /^ORDERS.*data loss/);
    assert.match(await vscode.readRowTooltip('Contexts', /^ORDERS/, 'reset-tooltip'), /lost data.*500 messages/s);
    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Restore Streams…');
    await vscode.quickPickRow('Restore Lost Streams…').waitFor();
    await vscode.screenshot('reset-picker');
    await vscode.page.keyboard.press('Escape');

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^ORDERS.*data loss/);
    await vscode.runContextMenuEntry('Recovery', /^ORDERS/, 'Restore Streams…');
    await vscode.review.replace('ORDERS', 'Replace', /ORDERS will be restored: 500 messages/);
    await vscode.typeInput('ORDERS');
    await vscode.treeRow('Recovery', { name: /^ORDERS, healthy/ });
    assert.equal((await readPayloads(url, 'ORDERS')).length, 500);
    await vscode.treeRow('Backups', /^Safety backups1/);

    await vscode.runCommand('NATS JetStream: Accept Data Loss…');
    await vscode.waitForDialog(/Accept the data loss of EVENTS\?.*20 messages/);
    await vscode.screenshot('reset-accept');
    await vscode.answerDialog('Accept Data Loss');
    await vscode.treeRow('Recovery', { name: /^EVENTS, healthy/ });
    await vscode.waitForTreeRowRemoval('Contexts', /data loss|lost data/);
    await eventually(async () => {
      const listed = (await vscode.findMatchingCommands('nats')).join();
      assert.match(listed, /Add Context/);
      assert.doesNotMatch(listed, /Accept Data Loss/);
    });

    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Restore Streams…');
    await eventually(async () => {
      const focused = await vscode.page.locator('.quick-input-list .monaco-list-row.focused').innerText();
      assert.match(focused, /latest backup of ORDERS/);
    });
    await vscode.screenshot('reset-repaired');
  });

  it('shows the streams that a wipe has lost before the next backup, and offers the backup from before each reset', async () => {
    const { url, create: recreateStream, open: openWorkbench, backUp } = await startScenario();
    await recreateStream('ORDERS', 10);
    await recreateStream('PAYMENTS', 20);
    await recreateStream('QUEUE', 0);
    await backUp();
    await recreateStream('ORDERS', 300);
    await backUp();
    await withClient(url, async (_, jsm) => {
      for (const name of ['ORDERS', 'PAYMENTS']) await jsm.streams.delete(name);
    });
    await recreateStream('QUEUE', 0);
    const vscode = await openWorkbench();
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^PAYMENTS.*data loss/);
    await vscode.screenshot('reset-wipe');
    await vscode.runContextMenuEntry('Recovery', /^ORDERS/, 'Restore Streams…');
    await vscode.review.waitFor(/10 messages from before that loss.*Use the backup taken at/s);
    await vscode.screenshot('reset-several');
    await vscode.review.close();

    await vscode.clickRowButton('Recovery', /^ORDERS/, 'Accept Data Loss…');
    await vscode.answerDialog('Accept Data Loss');
    await vscode.waitForTreeRowRemoval('Recovery', /^ORDERS.*data loss/);
    await vscode.treeRow('Recovery', /^PAYMENTS.*data loss/);
  });

  it('still treats a set as damaged after a reload, and keeps damaged, configuration-only and future-dated sets when it prunes a symlinked folder', async () => {
    const { create: recreateStream, open: openWorkbench, backUp } = await startScenario();
    mkdirSync(temp('disk'));
    mkdirSync(backupFolder(), { recursive: true });
    symlinkSync(temp('disk'), temp('workspace', 'jetstream-backups', 'shop'), 'junction');
    await recreateStream('ORDERS', 500);
    const oldest = backdateSet(await backUp(), '2026-01-01');
    const intact = backdateSet(await backUp(), '2026-01-02');
    const damaged = backdateSet(await backUp(), '2026-01-03');
    const lessComplete = await writeSet(
      backupFolder(),
      Date.now(),
      { ORDERS: { first: 1, last: 500 } },
      { context: 'shop', data: false },
    );
    const future = await writeSet(
      backupFolder(),
      '2099-01-01',
      { ORDERS: { first: 1, last: 500 } },
      { context: 'shop' },
    );
    flipBit(damaged, 'ORDERS');
    const vscode = await openWorkbench();
    await vscode.runCommand('NATS JetStream: Verify Backup…');
    await vscode.page.locator('.quick-input-list .monaco-list-row', { hasText: damaged }).last().click();
    await vscode.waitForNotification(/damaged/);
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await eventually(async () => assert.ok((await vscode.readRowTooltip('Contexts', /^ORDERS/)).includes(intact)));

    await vscode.runTitleMenuEntry('Backups', 'Prune Backups…');
    await vscode.pickQuickPick('Other…');
    await vscode.typeInput('last 1');
    await vscode.page.getByText('Its date is in the future').waitFor();
    await vscode.screenshot('prune-plan');
    await vscode.pickMany([]);
    await vscode.waitForInputPrompt(/Type delete to confirm/);
    await vscode.typeInput('delete');
    await vscode.waitForNotification(/Deleted 1 backup/);
    assert.deepEqual([oldest, intact, damaged, lessComplete, future].map(existsSync), [false, true, true, true, true]);
  });
});
