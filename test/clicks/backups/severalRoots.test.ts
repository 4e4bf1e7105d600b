import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { plainSettings } from '../../support/engine/engineRun';
import { killDuring, markerOf, planReplace, readPayloads } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

describe("a workspace whose second root has a context's backups", () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const locationOf = (root: string, ...parts: string[]) => temp(root, 'jetstream-backups', ...parts);
  const countSets = (root: string) =>
    readdirSync(locationOf(root, 'prod')).filter((name) => /^\d[^.]*$/.test(name)).length;
  let url: string;
  let source: string;

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop()));
    const publish = (body: string) => withClient(url, (nc) => nc.jetstream().publish('ORDERS', body));
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    await publish('old');
    source = await createBackup(url, 'prod', locationOf('ops'));
    await publish('new');
  });

  async function openWorkspace(address: string): Promise<VscodePage> {
    mkdirSync(temp('website'), { recursive: true });
    writeFileSync(temp('both.code-workspace'), JSON.stringify({ folders: [{ path: 'website' }, { path: 'ops' }] }));
    const vscode = cleanUp(await openWithContexts(temp(), { prod: { url: address } }), (each) => each.close());
    await vscode.openWorkspace(temp('both.code-workspace'));
    await vscode.openContainer('JetStream');
    return vscode;
  }

  async function deleteOrders(vscode: VscodePage): Promise<void> {
    await vscode.expandTreeRow('Contexts', /^prod/);
    await vscode.runContextMenuEntry('Contexts', /^ORDERS2/, 'Delete Stream…');
    await vscode.pickQuickPick('Back up first, then delete');
    await vscode.waitForInputPrompt(/Type ORDERS/);
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Deleted stream ORDERS/);
  }

  /** Kills a replace after its deletion. Its record and safety backup remain in a root. */
  async function killReplace(root: string): Promise<string> {
    const relay = cleanUp(await startRelay({ target: new URL(url).host }), (each) => each.cut());
    const folders = { source, safetyFolder: locationOf(root) };
    const planned = await planReplace(url, 'ORDERS', folders, { settings: plainSettings(relay.url, 'prod') });
    const assertDeleted = () =>
      withClient(url, async (_, jsm) => assert.ok(!(await jsm.streams.names().next()).includes('ORDERS')));
    await killDuring(
      planned,
      relay.dropRepliesAfter(markerOf('DELETE', 'ORDERS')).then(() => eventually(assertDeleted)),
    );
    return relay.url;
  }

  async function rollBack(vscode: VscodePage): Promise<void> {
    await vscode.clickNotification(/ORDERS in prod/, 'Roll Back…');
    await vscode.answerDialog('Roll Back');
    await vscode.waitForNotification(/Restored ORDERS into prod: 2 messages/);
    assert.deepEqual(await readPayloads(url, 'ORDERS'), ['old', 'new']);
  }

  it('gets safety backups and finds records in that root', async () => {
    const vscode = await openWorkspace(await killReplace('ops'));
    await rollBack(vscode);
    await deleteOrders(vscode);
    await vscode.screenshot('roots-safety-backup');
    assert.equal(countSets('ops'), 3);
    assert.ok(!existsSync(locationOf('website')));
  });

  it('preselects that root for an export', async () => {
    const vscode = await openWorkspace(url);
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Export Configuration (Save as Files)…');
    await vscode.quickInput.getByText('Configuration files of prod').waitFor();
    await vscode.screenshot('roots-export');
    await vscode.page.keyboard.press('Enter');
    await vscode.waitForNotification(/Configuration of prod: 1 file written/);
    assert.ok(existsSync(locationOf('ops', 'prod', 'config', 'stream_ORDERS.json')));
  });

  it('resolves a record in the first root, and then stops writing there', async () => {
    const vscode = await openWorkspace(await killReplace('website'));
    await rollBack(vscode);
    await deleteOrders(vscode);
    assert.deepEqual([countSets('website'), countSets('ops')], [1, 2]);
  });
});
