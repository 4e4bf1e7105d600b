import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { locatePageButton } from './pages/locatePageButton';
import { retryInputUntil } from './retryInputUntil';
import type { VscodePage } from './vscodePage';
import { inputTimeoutMs } from './vscodeWindow';

/**
 * Accepts the default folder for the first save of `shop`, sets a limit in the ORDERS file, and opens the plan from
 * that file.
 */
export async function planOrdersLimitChange(vscode: VscodePage, workspace: string): Promise<void> {
  const lens = (title: string) => vscode.page.locator('.codelens-decoration a').filter({ hasText: title }).first();
  await vscode.pickQuickPick('jetstream-backups/shop/config');
  await vscode.waitForNotification(/Configuration of shop/);
  const file = join(workspace, 'jetstream-backups', 'shop', 'config', 'stream_ORDERS.json');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"max_msgs": -1', '"max_msgs": 1000'));
  await vscode.expandTreeRow('Backups', /^Exported files/);
  const row = await vscode.treeRow('Backups', 'stream_ORDERS.json');
  // Retry the click, because the file change re-renders the row.
  await retryInputUntil(
    () => row.click({ timeout: inputTimeoutMs }),
    () => vscode.page.getByRole('tab', { name: 'stream_ORDERS.json' }).isVisible(),
  );
  await lens('Apply to shop').click();
  await vscode.page.locator('.monaco-diff-editor').waitFor();
  await locatePageButton(vscode, 'Apply (1)').waitFor();
}

/** Restores only ORDERS from the open review screen, under a new name because the stream still exists. */
export async function restoreOrdersUnderNewName(vscode: VscodePage): Promise<void> {
  await vscode.review.choose('ORDERS', 'Restore under a new name');
  await vscode.review.waitFor(/ORDERS_restored will be restored/);
  await vscode.review.press('Restore');
  await vscode.waitForNotification(/The restored state was read back and matches the backup/);
}
