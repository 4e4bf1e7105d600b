import assert from 'node:assert/strict';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { backdateSet, createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { flipBit } from '../support/disk/flipBit';
import { useTempDir } from '../support/disk/tempDir';
import { readPayloads } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { writeSet } from '../unit/catalog/catalogSets';

describe('Stream resets and pruning in the workbench', () => {
  // Hooks run in this order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const location = () => temp('workspace', 'jetstream-backups');

  async function start() {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const create = (name: string, count: number) =>
      withClient(url, async (nc, jsm) => {
        await jsm.streams.delete(name).catch(() => undefined);
        await jsm.streams.add({ name, subjects: [name] });
        await Promise.all(Array.from({ length: count }, (_, id) => nc.jetstream().publish(name, `order ${id}`)));
      });
    const open = async () => {
      const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
      await vscode.openContainer('JetStream');
      await vscode.widenSideBar(560);
      await vscode.expandTreeRow('Contexts', /^shop/);
      return vscode;
    };
    return { url, create, open, backUp: () => createBackup(url, 'shop', location()) };
  }

  it('reports wiped streams until one is restored and the other reset is accepted @full', async () => {
    const { url, create, open, backUp } = await start();
    await create('ORDERS', 500);
    await create('EVENTS', 20);
    await backUp();
    await create('ORDERS', 0);
    await create('EVENTS', 1);
    await backUp();
    const vscode = await open();
    await vscode.treeRow('Contexts', /^ORDERS.*reset/);
    assert.match(await vscode.rowTooltip('Contexts', /^ORDERS/, 'reset-tooltip'), /was reset.*500 messages/s);
    await vscode.contextMenu('Contexts', /^ORDERS/, 'Restore Streams…');
    await vscode.quickPickRow('ORDERS was reset, so there is no default. Choose a backup below.').waitFor();
    await vscode.screenshot('reset-picker');
    await vscode.page.keyboard.press('Escape');

    await vscode.contextMenu('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^ORDERS.*messages lost/);
    await vscode.rowButton('Recovery', /^ORDERS/, 'Restore Streams…');
    await vscode.quickPickRow('After the reset').waitFor();
    await vscode.screenshot('reset-choice');
    await vscode.pickQuickPick('Before the reset');
    await vscode.pickQuickPick('Replace it…');
    await vscode.answerDialog('Delete and Replace');
    await vscode.typeInput('ORDERS');
    await vscode.treeRow('Recovery', /^ORDERS.*healthy/);
    assert.equal((await readPayloads(url, 'ORDERS')).length, 500);
    await vscode.treeRow('Backups', /safety backup before a replace/);

    await vscode.rowButton('Recovery', /^EVENTS/, 'Accept Reset…');
    await vscode.dialog(/Accept the reset of EVENTS\?.*20 messages/);
    await vscode.screenshot('reset-accept');
    await vscode.answerDialog('Accept Reset');
    await vscode.treeRow('Recovery', /^EVENTS.*healthy/);
    await vscode.waitForTreeRowRemoval('Contexts', /reset/);

    await vscode.contextMenu('Contexts', /^ORDERS/, 'Restore Streams…');
    await eventually(async () => {
      const focused = await vscode.page.locator('.quick-input-list .monaco-list-row.focused').innerText();
      assert.match(focused, /latest backup of ORDERS/);
    });
    await vscode.screenshot('reset-repaired');
  });

  it('remembers damage after a reload, and prunes a linked folder while keeping damaged, less complete and future-dated sets @full', async () => {
    const { create, open, backUp } = await start();
    mkdirSync(temp('disk'));
    mkdirSync(location(), { recursive: true });
    symlinkSync(temp('disk'), temp('workspace', 'jetstream-backups', 'shop'), 'junction');
    await create('ORDERS', 500);
    const [oldest, intact] = [backdateSet(await backUp(), '2026-01-01'), backdateSet(await backUp(), '2026-01-02')];
    const damaged = backdateSet(await backUp(), '2026-01-03');
    const lessComplete = await writeSet(
      location(),
      Date.now(),
      { ORDERS: { first: 1, last: 500 } },
      { context: 'shop', data: false },
    );
    const future = await writeSet(location(), '2099-01-01', { ORDERS: { first: 1, last: 500 } }, { context: 'shop' });
    flipBit(damaged, 'ORDERS');
    const vscode = await open();
    await vscode.runCommand('JetStream: Verify Backup…');
    await vscode.page.locator('.quick-input-list .monaco-list-row', { hasText: damaged }).last().click();
    await vscode.notification(/damaged/);
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await eventually(async () => assert.ok((await vscode.rowTooltip('Contexts', /^ORDERS/)).includes(intact)));

    await vscode.runCommand('JetStream: Prune Backups…');
    await vscode.pickQuickPick('Other…');
    await vscode.typeInput('last 1');
    await vscode.page.getByText('Its date is in the future').waitFor();
    await vscode.screenshot('prune-plan');
    await vscode.pickMany([]);
    await vscode.typeInput('delete');
    await vscode.notification(/Deleted 1 backup/);
    assert.deepEqual([oldest, intact, damaged, lessComplete, future].map(existsSync), [false, true, true, true, true]);
  });
});
