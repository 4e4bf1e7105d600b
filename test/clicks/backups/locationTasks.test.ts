import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { retryInputUntil } from '../../support/vscode/retryInputUntil';
import type { VscodePage } from '../../support/vscode/vscodePage';
import { dayMs, writeSet } from '../../unit/catalog/catalogSets';

describe('the prune and status tasks', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  let vscode: VscodePage;

  async function runTask(label: string): Promise<void> {
    await retryInputUntil(
      () => vscode.runCommand('Tasks: Run Task'),
      () => vscode.quickPickRow(label).isVisible(),
    );
    await vscode.pickQuickPick(label);
  }

  const waitForOutput = (hasText: RegExp) => vscode.page.locator('.xterm-rows', { hasText }).waitFor();

  it('report an overdue backup, and delete sets only with approval', async () => {
    const sets: string[] = [];
    for (const days of [5, 4, 3]) {
      const streams = { ORDERS: { first: 1, last: 5 } };
      sets.push(await writeSet(folder('workspace', 'jetstream-backups'), Date.now() - days * dayMs, streams));
    }
    const listExisting = () => sets.map((set) => existsSync(set));
    const tasks = [
      { label: 'Check age', action: 'status', maxAge: '26h' },
      { label: 'Preview only', action: 'prune', keepLast: 1, dryRun: true, yes: true },
      { label: 'Keep two', action: 'prune', keepLast: 2 },
      { label: 'Keep one', action: 'prune', keepLast: 1, yes: true },
    ].map((task) => ({ type: 'jetstream', context: 'test', problemMatcher: [], ...task }));
    mkdirSync(folder('workspace', '.vscode'), { recursive: true });
    writeFileSync(folder('workspace', '.vscode', 'tasks.json'), JSON.stringify({ version: '2.0.0', tasks }));
    // Renders terminal text into the DOM, where the test can read it.
    const settings = { 'terminal.integrated.gpuAcceleration': 'off' };
    vscode = cleanUp(await openWithContexts(folder(), {}, { settings }), (each) => each.close());

    await runTask('Check age');
    await waitForOutput(/1 stream overdue/);
    await vscode.screenshot('task-status');
    await runTask('Preview only');
    await waitForOutput(/Would delete 2 of 3/);
    await runTask('Keep two');
    await vscode.waitForDialog(/Delete 1 of 3 backup sets/);
    await vscode.screenshot('task-prune');
    await vscode.answerDialog('Cancel');
    await waitForOutput(/Nothing was deleted/);
    assert.deepEqual(listExisting(), [true, true, true]);

    await runTask('Keep two');
    await vscode.waitForDialog(/Delete 1 of 3 backup sets/);
    await vscode.answerDialog('Delete');
    await waitForOutput(/Deleted 1 of 3/);
    assert.deepEqual(listExisting(), [false, true, true]);
    await runTask('Keep one');
    await waitForOutput(/Deleted 1 of 2/);
    assert.deepEqual(listExisting(), [false, false, true]);
  });
});
