import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { anySetRow } from '../../support/vscode/trees/rowText';
import type { VscodePage } from '../../support/vscode/vscodePage';

interface LabelElement {
  innerText: string;
  scrollWidth: number;
  clientWidth: number;
}

/** Returns the rows of the side bar that are cut off or have more than two facts. */
async function findCrowdedRows({ page }: VscodePage): Promise<string[]> {
  // The buttons of a hovered, selected or focused row cover its text.
  await page.addStyleTag({ content: '.sidebar .monaco-list-row .actions { display: none !important }' });
  const labels = page.locator('.sidebar .monaco-list-row .monaco-icon-label-container');
  return await labels.evaluateAll((found) =>
    (found as unknown as LabelElement[])
      .filter(({ innerText, scrollWidth, clientWidth }) => scrollWidth > clientWidth || innerText.split('·').length > 2)
      .map(({ innerText }) => innerText),
  );
}

describe('tree rows at the default width of the side bar', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const context = 'production-1';
  const longName = 'a-context-whose-name-alone-is-wider-than-the-side-bar';
  const backups = (...parts: string[]) => temp('workspace', 'jetstream-backups', ...parts);

  /** Creates streams that are backed up, lost and new, and files that are equal, different and unusable. */
  async function createAccount(url: string): Promise<void> {
    await withClient(url, async (nc, jsm) => {
      for (const name of ['ORDER_EVENTS', 'AUDIT_EVENTS', 'STOCK_LEVELS']) {
        await jsm.streams.add({ name });
        await Promise.all(Array.from({ length: 1234 }, () => nc.jetstream().publish(name, 'x')));
      }
      await jsm.consumers.add('ORDER_EVENTS', { durable_name: 'SHIP_PARCELS', ack_policy: AckPolicy.Explicit });
      const kv = await nc.jetstream().views.kv('inventory');
      await kv.put('feature.flag', 'on');
      const set = await createBackup(url, context, backups());
      const time = new Date(Date.now() - 20 * 60_000).toISOString();
      const manifest = join(set, 'manifest.json');
      writeFileSync(
        manifest,
        readFileSync(manifest, 'utf8').replaceAll(/"(started|takenAt)": ".*?"/g, `"$1": "${time}"`),
      );

      mkdirSync(backups(context, 'config'));
      const write = (name: string, text: string) =>
        writeFileSync(backups(context, 'config', `stream_${name}.json`), text);
      write('ORDER_EVENTS', JSON.stringify((await jsm.streams.info('ORDER_EVENTS')).config));
      for (const name of ['KV_inventory', 'RETURN_ITEMS']) write(name, JSON.stringify({ name }));
      for (const name of ['STOCK_LEVELS', 'PRICE_ALERTS']) write(name, '{');
      await jsm.streams.delete('AUDIT_EVENTS');
      for (const name of ['AUDIT_EVENTS', 'USER_SIGNUPS']) await jsm.streams.add({ name });
      await kv.put('feature.flag', 'off');
    });
  }

  it("keep the time of today's backups if the side bar is narrowed", async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    await createBackup(url, context, backups());
    const vscode = cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    await vscode.openContainer('JetStream');
    const row = await vscode.treeRow('Backups', anySetRow);
    await vscode.widenSideBar(225);
    const [label, space] = await Promise.all(
      ['.label-name', '.monaco-icon-label-container'].map((part) => row.locator(part).boundingBox()),
    );
    await vscode.screenshot('rows-narrow');
    assert.ok(label && space && label.width <= space.width, JSON.stringify({ label, space }));
  });

  it('are not cut off with names of 12 characters', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createAccount(url);
    const contexts = { [context]: { url }, [longName]: { url }, 'staging-east': '{' };
    const vscode = cleanUp(await openWithContexts(temp(), contexts), (each) => each.close());
    await vscode.page.setViewportSize({ width: 1280, height: 1000 });
    await vscode.openContainer('JetStream');
    const expand = async (view: string, ...rows: RegExp[]) => {
      for (const row of rows) await vscode.expandTreeRow(view, row);
    };
    // VS Code renders only the visible rows, so each view needs the space of the others.
    const toggleView = (title: string) =>
      vscode.view(title).locator('.pane-header').getByText(title, { exact: true }).click();
    const assertRowsFit = async (screenshot: string, ...exceptions: string[]) => {
      assert.deepEqual(await findCrowdedRows(vscode), exceptions);
      await vscode.screenshotInBothThemes(screenshot);
    };

    await expand('Contexts', /^staging/, /^production/, /^ORDER_EVENTS1/, /^Configuration files2 unusable/);
    await vscode.treeRow('Contexts', /^Restore Lost Streams/);
    await toggleView('Backups');
    await vscode.treeRow('Contexts', /^Invalid context/);
    // The long name shows that the measurement works.
    await assertRowsFit('rows-contexts', longName);

    await vscode.runContextMenuEntry('Contexts', /^production/, 'Assess Recovery…');
    await toggleView('Contexts');
    await expand('Recovery', /^production/, /^AUDIT_EVENTS/);
    await vscode.treeRow('Recovery', /^Show in Recovery Map/);
    await assertRowsFit('rows-recovery');

    await toggleView('Backups');
    await toggleView('Recovery');
    await expand('Backups', anySetRow, /^ORDER_EVENTS/, /^KV_inventory/, /^Exported files/);
    await vscode.treeRow('Backups', /^stream_ORDER_EVENTS/);
    await assertRowsFit('rows-backups');

    await vscode.runContextMenuEntry('Backups', /^Keys/, 'Compare Bucket with Server…');
    await vscode.treeRow('Bucket Comparison', /^feature/);
    await assertRowsFit('rows-comparison');
    await vscode.runContextMenuEntry('Bucket Comparison', /^feature/, 'Show History');
    await vscode.treeRow('Revision History', /^Revision 1/);
    await assertRowsFit('rows-history');
  });
});
