import assert from 'node:assert/strict';
import { cpSync, mkdirSync, rmSync, truncateSync } from 'node:fs';
import { basename, join } from 'node:path';
import { backdateSet, createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createNumberedStream } from '../../support/streams/consumerClients';
import { deleteStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

const [, versionWithoutMemorySnapshots = ''] = natsServerVersions;

describe('an incomplete set in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let url: string;

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: versionWithoutMemorySnapshots }), (each) => each.stop()));
    await createNumberedStream(url, 'ORDERS', 5);
  });

  /** Creates a stream of which this server version can back up only the configuration. */
  const createMemoryQueue = () => createNumberedStream(url, 'JOBS', 3, { storage: 'memory', retention: 'workqueue' });
  const backUp = () => createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
  const setRow = /^Today/;

  async function open() {
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    return vscode;
  }

  it('is marked in the Backups view, and is not called damaged after a loss', async () => {
    await createMemoryQueue();
    await backUp();
    await deleteStream(url, 'JOBS');
    const vscode = await open();
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.waitForNotification(/1 stream lost data in shop: JOBS\. Only the configuration was backed up/);
    await vscode.expandTreeRow('Backups', /^Today.*incomplete/);
    assert.match(await vscode.readRowTooltip('Backups', setRow, 'incomplete-set'), /State: Intact but incomplete/);
  });

  it('makes its export and its restore incomplete', async () => {
    await createMemoryQueue();
    await backUp();
    await deleteStream(url, 'ORDERS');
    const vscode = await open();
    const gap = 'Stream JOBS is left out, because the set has no messages of it';

    mkdirSync(temp('export', 'earlier'), { recursive: true });
    await vscode.runContextMenuEntry('Backups', setRow, 'Export as .tgz…');
    await vscode.chooseFolder(temp('export'));
    await vscode.waitForNotification(new RegExp(`ORDERS was exported.*${gap}`));
    await vscode.screenshot('incomplete-export');

    await vscode.runContextMenuEntry('Backups', setRow, 'Restore Streams…');
    await vscode.review.waitFor(new RegExp(`${gap}.*ORDERS will be restored`, 's'));
    await vscode.screenshot('incomplete-review');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(new RegExp(`The restore is incomplete\\. ${gap}`));
    await eventually(async () => assert.match(await vscode.editorText(), /The restore is incomplete\./));
    await vscode.screenshot('incomplete-result');
  });

  it('is marked in the preview of a prune, as are a damaged set and the folder of a copy', async () => {
    const copied = backdateSet(await backUp(), '2026-11-01');
    cpSync(copied, join(copied, '..', 'archive', basename(copied)), { recursive: true });
    const damaged = backdateSet(await backUp(), '2026-11-02');
    truncateSync(join(damaged, 'data', 'ORDERS', 'stream.tar.s2'), 10);
    await createMemoryQueue();
    await backUp();
    const vscode = await open();
    const readRows = async (prompt: RegExp) => {
      await vscode.quickInput.getByPlaceholder(prompt).waitFor();
      return (await vscode.quickInput.locator('.monaco-list-row').allTextContents()).join('\n');
    };

    await vscode.runContextMenuEntry('Backups', /^shop/, 'Prune Backups…');
    await vscode.pickQuickPick('Other…');
    await vscode.waitForInputPrompt(/^Enter the number/);
    await vscode.typeInput('last 1');
    const preview = await readRows(/^Deselect the backups that you want to keep/);
    await vscode.screenshot('prune-preview');
    for (const row of [/^2026-11-02.*damaged/m, /^2026-11-01.*shop · in folder archive/m, /kept · incomplete/])
      assert.match(preview, row);

    await vscode.page.keyboard.press('Escape');
    rmSync(damaged, { recursive: true });
    await vscode.runContextMenuEntry('Backups', /^shop/, 'Prune Backups…');
    await vscode.pickQuickPick('The last 10');
    assert.match(await readRows(/^Nothing to prune/), /One of the last 10 backups of ORDERS/);
    await vscode.screenshot('prune-nothing');
  });
});
