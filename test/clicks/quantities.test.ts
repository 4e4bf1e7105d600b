import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { retryInputUntil } from '../support/vscode/retryInputUntil';

const stream = `{
  "name": "ORDERS",
  "subjects": ["orders.*"],
  "max_age": "7d",
  "max_bytes": 1073741824,
  "max_msgs": -1,
  "max_consumer": 5,
  "duplicate_window": 120000000000,
  "consumer_limits": { "inactive_threshold": 5400000000000 }
}
`;
const consumer = '{\n  "durable_name": "NEW",\n  "backoff": [1000000000, 30000000000],\n  "max_bytes": "1MB"\n}\n';

describe('durations and sizes in the editor', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();

  it('have inlay hints, and a quick fix if they are typed as text', async () => {
    mkdirSync(folder('workspace'));
    writeFileSync(folder('workspace', 'stream_ORDERS.json'), stream);
    writeFileSync(folder('workspace', 'new.json'), consumer);
    const vscode = cleanUp(await openWithContexts(folder(), {}), (each) => each.close());
    const { page } = vscode;
    const waitForText = (pattern: RegExp) => eventually(async () => assert.match(await vscode.editorText(), pattern));
    const open = (name: string) => page.locator('.explorer-folders-view').getByText(name, { exact: true }).dblclick();
    const applyFix = async (written: string, title: string) => {
      await page.locator('.view-line').getByText(written).click();
      // VS Code cancels the request for fixes if the diagnostics of the file arrive in the meantime.
      const menu = page.locator('.action-widget').first();
      await retryInputUntil(
        () => vscode.runCommand('Quick Fix...'),
        () => menu.isVisible(),
      );
      await menu.getByText(title).waitFor();
      await vscode.screenshot(`quantity-fix-${written}`);
      await page.keyboard.press('Enter');
    };

    // The padding before a hint is not part of the editor's text.
    await open('stream_ORDERS.json');
    await waitForText(/1073741824 ?1\.0 GiB[^]*-1 ?unlimited[^]*5400000000000 ?1 h 30 min/);
    await applyFix('7d', 'Change "7d" to 604800000000000 (7 d)');
    await waitForText(/"max_age": 604800000000000 ?7 d,/);

    await applyFix('max_consumer', 'Change "max_consumer" to "max_consumers"');
    await waitForText(/"max_consumers": 5/);

    await open('new.json');
    await waitForText(/1000000000 ?1 s, 30000000000 ?30 s/);
    await applyFix('1MB', 'Change "1MB" to 1048576 (1.0 MiB)');
    await waitForText(/"max_bytes": 1048576 ?1\.0 MiB/);
  });
});
