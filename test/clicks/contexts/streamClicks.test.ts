import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy } from 'nats';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

describe('a click on a row of a context', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const streams = ['AUDIT', 'EVENTS', 'INVOICES', 'ORDERS', 'PAYMENTS'];
  let vscode: VscodePage;
  let relayUrl: string;
  /** Called for each request for the list of streams, which waits for the returned promise. */
  let holdListing: (() => Promise<void>) | undefined;

  const rowOf = (stream: string) => vscode.treeRow('Contexts', new RegExp(`^${stream}`));
  const click = async (stream: string) => await (await rowOf(stream)).locator('.label-name').click();
  const readTabs = () => vscode.page.locator('.tab .monaco-icon-label-container').allTextContents();
  const expectTabs = (...names: string[]) => eventually(async () => assert.deepEqual(await readTabs(), names));

  /** Runs `action` while the context is reloading, after `refresh` has started that. */
  async function duringReload(
    action: () => Promise<void>,
    refresh = () => vscode.clickTitleButton('Contexts', 'Refresh'),
  ): Promise<void> {
    let release: (() => void) | undefined;
    holdListing = () => new Promise((resolve) => (release = resolve));
    await refresh();
    await eventually(() => assert.ok(release));
    holdListing = undefined;
    await action();
    // Lets the input arrive before the rows. A longer wait would let the listing time out, which removes the rows.
    await delay(300);
    release?.();
  }

  /** Refreshes the view while it is hidden. The window then shows rows that the extension host has discarded. */
  async function refreshWhileHidden(): Promise<void> {
    const toggle = () => vscode.view('Contexts').locator('.pane-header .title').click();
    await toggle();
    await vscode.clickTitleButton('Backups', 'Refresh');
    await toggle();
  }

  /** Clicks an inline button once, without the retry of `clickRowButton`. */
  async function clickBackUp(stream: string): Promise<void> {
    const row = await rowOf(stream);
    await row.hover();
    await row.getByRole('button', { name: 'Back Up Streams…' }).click();
  }

  beforeEach(async () => {
    holdListing = undefined;
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const folder = temp('workspace', 'jetstream-backups', 'shop', 'config');
    mkdirSync(folder, { recursive: true });
    await withClient(url, async (_, jsm) => {
      for (const name of streams) {
        await jsm.streams.add({ name });
        await jsm.consumers.add(name, { durable_name: `of_${name}`, ack_policy: AckPolicy.Explicit });
        if (name !== 'PAYMENTS') writeFileSync(`${folder}/${name}.json`, JSON.stringify({ name, subjects: [name] }));
      }
    });
    const hold = (bytes: Buffer) => (bytes.includes('PUB $JS.API.STREAM.LIST ') ? holdListing?.() : undefined);
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    relayUrl = relay.url;
  });

  async function openShop(): Promise<void> {
    vscode = cleanUp(await openWithContexts(temp(), { shop: { url: relayUrl } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^PAYMENTSno file/);
  }

  it('opens only the clicked stream if several were selected, as does Enter', async () => {
    await openShop();
    await click('ORDERS');
    await expectTabs('ORDERS.json');
    await vscode.treeRow('Contexts', /^of_ORDERS/);
    const addToSelection = async (stream: string) =>
      await (await rowOf(stream)).locator('.label-name').click({ modifiers: ['ControlOrMeta'] });
    await addToSelection('AUDIT');
    await addToSelection('EVENTS');
    await click('INVOICES');
    await expectTabs('INVOICES.json');
    await vscode.treeRow('Contexts', /^of_INVOICES/);
    const consumers = (await vscode.treeRows('Contexts')).flatMap((row) => /^of_\w+/.exec(row) ?? []);
    assert.deepEqual(consumers, ['of_INVOICES', 'of_ORDERS']);

    for (const key of ['Shift+ArrowUp', 'Shift+ArrowUp', 'Enter']) await vscode.page.keyboard.press(key);
    await expectTabs('AUDIT.json');
    await vscode.treeRow('Contexts', /^of_AUDIT/);
    assert.deepEqual(await vscode.notifications(), []);
  });

  it('opens the clicked stream if the rows are reloading, as does Enter', async () => {
    await openShop();
    await click('PAYMENTS');
    await expectTabs('stream_PAYMENTS (live in shop).json');
    await vscode.treeRow('Contexts', /^of_PAYMENTS/);
    await duringReload(() => click('ORDERS'), refreshWhileHidden);
    await expectTabs('ORDERS.json');
    await vscode.treeRow('Contexts', /^of_ORDERS/);

    await duringReload(async () => {
      await vscode.view('Contexts').getByRole('tree').focus();
      for (const key of ['ArrowUp', 'Enter']) await vscode.page.keyboard.press(key);
    });
    await expectTabs('INVOICES.json');
    await vscode.treeRow('Contexts', /^of_INVOICES/);
    const consumers = (await vscode.treeRows('Contexts')).flatMap((row) => /^of_\w+/.exec(row) ?? []);
    assert.deepEqual(consumers, ['of_INVOICES', 'of_ORDERS', 'of_PAYMENTS']);
    assert.deepEqual(await vscode.notifications(), []);
  });

  it('passes its row to a command during a refresh', async () => {
    await openShop();
    await duringReload(() => clickBackUp('AUDIT'));
    assert.equal(await vscode.quickInput.count(), 0);
    await vscode.waitForNotification(/Backed up and verified 1 stream/);
  });

  it("shows the command's picker with its only context if VS Code has discarded the row", async () => {
    await openShop();
    await duringReload(() => clickBackUp('AUDIT'), refreshWhileHidden);
    await vscode.quickInput.getByPlaceholder('VS Code lost the selection. Which context?').waitFor();
    await vscode.screenshot('lost-row-picker');
    await vscode.pickQuickPick('shop');
    await vscode.pickMany(['AUDIT']);
    await vscode.waitForNotification(/Backed up and verified 1 stream/);
  });

  it('opens the review of a data loss if the rows are reloading', async () => {
    await withClient(relayUrl, (nc) => nc.jetstream().publish('ORDERS', 'one'));
    await createBackup(relayUrl, 'shop', temp('workspace', 'jetstream-backups'));
    await withClient(relayUrl, async (_, jsm) => {
      for (const name of streams) await jsm.streams.delete(name);
      for (const name of streams) await jsm.streams.add({ name });
    });
    await openShop();
    await rowOf('Restore Lost Streams');
    await duringReload(() => click('Restore Lost Streams'));
    await vscode.review.waitFor(/5 streams will be restored: 1 message/);
  });
});
