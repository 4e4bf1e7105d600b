import assert from 'node:assert/strict';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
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
    await vscode.treeRow('Contexts', /^No differences/);
    await fill('RETURNS', 1);
    await vscode.treeRow('Contexts', /^Account5 of 6 backed up/);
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
