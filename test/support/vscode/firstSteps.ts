import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilTaken } from './untilTaken';
import type { VscodePage } from './vscodePage';
import { inputTimeout } from './vscodeWindow';

/** Once the configuration of the context `shop` is written: limits ORDERS in its file, and opens the plan from there. */
export async function planLimitOfOrders(vscode: VscodePage, workspace: string): Promise<void> {
  const lens = (title: string) => vscode.page.locator('.codelens-decoration a').filter({ hasText: title }).first();
  await vscode.notification(/Configuration of shop/);
  const file = join(workspace, 'jetstream-backups', 'shop', 'config', 'stream_ORDERS.json');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"max_msgs": -1', '"max_msgs": 1000'));
  await vscode.expandTreeRow('Backups', /configuration of/);
  const row = await vscode.treeRow('Backups', 'stream_ORDERS.json');
  // The change of the file has its row drawn anew.
  await untilTaken(
    () => row.click({ timeout: inputTimeout }),
    () => vscode.page.getByRole('tab', { name: 'stream_ORDERS.json' }).isVisible(),
  );
  await lens('Apply to shop').click();
  await vscode.page.locator('.monaco-diff-editor').waitFor();
  await lens('Apply (1)').waitFor();
}

/** Answers what a restore asks about ORDERS where it exists, so that it comes beside it. */
export async function restoreOrdersBeside(vscode: VscodePage): Promise<void> {
  await vscode.pickQuickPick('Restore it beside, under another name…');
  await vscode.inputPrompt(/^The name that/);
  await vscode.typeInput('ORDERS_restored');
  await vscode.pickQuickPick('With the new name in front');
  await vscode.answerDialog('Restore');
  await vscode.notification(/Read back and equal to the backup/);
}
