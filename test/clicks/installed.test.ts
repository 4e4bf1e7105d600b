import assert from 'node:assert/strict';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { planOrdersLimitChange, restoreOrdersUnderNewName } from '../support/vscode/firstSteps';
import { openVscode } from '../support/vscode/servedVscode';
import { retryInputUntil } from '../support/vscode/retryInputUntil';
import { inputTimeoutMs } from '../support/vscode/vscodeWindow';

describe('a new installation', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('guides the user through the walkthrough, completing each step only when its command has finished', async () => {
    const workspace = temp();
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    const vscode = cleanUp(await openVscode({ workspace, theme: 'dark' }), (each) => each.close());

    await vscode.openContainer('Extensions');
    const row = vscode.page.locator('.extensions-list .monaco-list-row').filter({ hasText: 'JetStream Backup' });
    await row.first().waitFor();
    assert.equal(await row.count(), 1);

    // A command that needs a context offers to add the first one.
    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.clickNotification('There are no contexts yet', 'Add Context');
    await vscode.waitForInputPrompt(/^Server URLs/);
    await vscode.page.keyboard.press('Escape');

    const { page } = vscode;
    const steps = page.locator('.getting-started-step');
    const checkmarks = steps.locator('.codicon.complete:visible');
    const expectCompletedSteps = (count: number) =>
      eventually(async () => assert.equal(await checkmarks.count(), count));
    // Retry the click on the Welcome tab, because an editor that is still opening can cover the walkthrough again.
    const returnToWalkthrough = (count: number) =>
      retryInputUntil(
        () => page.getByRole('tab', { name: 'Welcome' }).click({ timeout: inputTimeoutMs }),
        async () => (await checkmarks.count()) === count,
      );
    const startStep = async (title: string) => {
      const step = steps.filter({ has: page.getByText(title, { exact: true }) });
      await retryInputUntil(
        () => step.locator('.step-title').click({ timeout: inputTimeoutMs }),
        async () => (await step.getAttribute('aria-expanded')) === 'true',
      );
      await step.locator('.monaco-button').click();
    };
    await vscode.openContainer('JetStream');
    await vscode.view('Contexts').getByText('Open the walkthrough').click();

    await startStep('Add a context');
    await vscode.waitForInputPrompt(/^Server URLs/);
    await vscode.typeInput(server.url);
    await vscode.pickQuickPick('None');
    await vscode.waitForInputPrompt(/^Context name/);
    await expectCompletedSteps(0);
    await vscode.typeInput('shop');
    await vscode.waitForNotification('Context "shop" was saved');
    await expectCompletedSteps(1);

    await startStep('Back up the account');
    await expectCompletedSteps(2);

    await startStep('Review a change');
    await planOrdersLimitChange(vscode, workspace);
    await returnToWalkthrough(3);

    await startStep('Restore a stream');
    await vscode.pickNewestBackup();
    await expectCompletedSteps(3);
    await restoreOrdersUnderNewName(vscode);
    await page.getByRole('tab', { name: 'Information for Stream' }).waitFor();
    await returnToWalkthrough(4);

    await startStep('Assess recovery');
    await page.getByRole('tab', { name: /^Recovery: / }).waitFor();
    await returnToWalkthrough(5);

    // With a single server, the simulation does not prompt for the server to remove.
    await vscode.runCommand('NATS JetStream: Simulate Server Loss…');
    await vscode.treeRow('Recovery', /^ORDERS_restoredunrecoverable/);
    await vscode.screenshot('walkthrough-done');
  });
});
