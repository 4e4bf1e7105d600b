import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { damageOrder } from '../../support/salvage/sampleStore';
import { useStoreSite } from '../../support/salvage/storeSite';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, readStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

const version = natsServerVersions.at(-1) ?? '';

describe('a store directory in the Explorer', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const { writeStore } = useStoreSite(version);

  it('is salvaged from its context menu, and restored from the notification', async () => {
    cpSync(await writeStore(createSampleStreams), temp('workspace', 'volume'), { recursive: true });
    damageOrder(temp('workspace', 'volume'), 250);
    const { url } = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url } }), (each) => each.close());
    const row = vscode.page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: 'volume' });
    // The entry appears once the extension has found the store.
    await eventually(async () => {
      await vscode.page.keyboard.press('Escape');
      await vscode.openContextMenu(row);
      assert.equal(await vscode.page.getByRole('menuitem', { name: 'Salvage Store Directory…' }).count(), 1);
    });
    await vscode.screenshot('salvage-menu');
    await vscode.chooseMenuEntry('Salvage Store Directory…');
    await vscode.waitForInputPrompt(/Name of the backups/);
    await vscode.typeInput('local');

    const result = /Salvaged 3 streams .* ORDERS: Lost 1 sequence: 250\b/;
    await vscode.waitForNotification(result);
    await vscode.treeRow('Backups', /salvage/i);
    await vscode.screenshot('salvage-result');
    await vscode.clickNotification(result, 'Restore…');
    await vscode.review.waitFor(/Restore .*into local/s);
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored .*into local/);
    assert.equal((await readStream(url, 'ORDERS')).messages.length, 499);
  });
});
