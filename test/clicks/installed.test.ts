import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { planLimitOfOrders, restoreOrdersBeside } from '../support/vscode/firstSteps';
import { openVscode } from '../support/vscode/servedVscode';
import { untilTaken } from '../support/vscode/untilTaken';
import type { VscodePage } from '../support/vscode/vscodePage';
import { inputTimeout } from '../support/vscode/vscodeWindow';

describe('VS Code as a person sees it', () => {
  let workspace: string;
  let server: NatsServer;
  let vscode: VscodePage;

  before(async () => {
    workspace = mkdtempSync(join(tmpdir(), 'workspace-'));
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    vscode = await openVscode({ workspace, theme: 'dark' });
  });
  after(async () => {
    await vscode?.close();
    await server?.stop();
    rmSync(workspace, { recursive: true, force: true });
  });

  it('has the extension installed', async () => {
    await vscode.openContainer('Extensions');
    const row = vscode.page.locator('.extensions-list .monaco-list-row').filter({ hasText: 'JetStream Backup' });
    await row.first().waitFor();
    assert.equal(await row.count(), 1);
  });

  it('leads from a command that needs a context to the form for the first one', async () => {
    await vscode.runCommand('JetStream: Back Up Account…');
    await vscode.clickNotification('There is no context yet', 'Add Context');
    await vscode.inputPrompt(/^Name of the context/);
    await vscode.page.keyboard.press('Escape');
  });

  it('ticks each step of the walkthrough when it is done, and not when it is begun', async () => {
    const { page } = vscode;
    const steps = page.locator('.getting-started-step');
    const ticks = steps.locator('.codicon.complete:visible');
    const ticked = (count: number) => eventually(async () => assert.equal(await ticks.count(), count));
    // A page that is still being opened may come to the front once more.
    const returnWithTicks = (count: number) =>
      untilTaken(
        () => page.getByRole('tab', { name: 'Welcome' }).click({ timeout: inputTimeout }),
        async () => (await ticks.count()) === count,
      );
    const begin = async (title: string) => {
      const step = steps.filter({ has: page.getByText(title, { exact: true }) });
      await untilTaken(
        () => step.locator('.step-title').click({ timeout: inputTimeout }),
        async () => (await step.getAttribute('aria-expanded')) === 'true',
      );
      await step.locator('.monaco-button').click();
    };
    await vscode.openContainer('JetStream');
    await vscode.view('Contexts').getByText('Open the walkthrough').click();

    await begin('Add a context');
    await vscode.inputPrompt(/^Name of the context/);
    await vscode.typeInput('shop');
    await vscode.inputPrompt(/^Addresses/);
    await vscode.typeInput(server.url);
    await vscode.pickQuickPick('None');
    await vscode.quickPickRow('Inbox prefix').waitFor();
    await ticked(0);
    await vscode.pickMany([]);
    await vscode.notification('Context "shop" is saved');

    await begin('Back up the account');
    await vscode.quickPickRow('Configuration and data').waitFor();
    await ticked(1);
    await vscode.pickQuickPick('Configuration and data');
    await ticked(2);

    await begin('Change a file and review the plan');
    await planLimitOfOrders(vscode, workspace);
    await returnWithTicks(3);

    await begin('Restore a stream');
    await vscode.pickNewestBackup();
    await ticked(3);
    await restoreOrdersBeside(vscode);
    await page.getByRole('tab', { name: 'Information for Stream' }).waitFor();
    await returnWithTicks(4);

    await begin('Look at recovery');
    await ticked(5);
  });

  it('supposes the loss of the only server without asking which', async () => {
    await vscode.runCommand('JetStream Recovery: What If Servers Were Lost…');
    await vscode.treeRow('Recovery', /^ORDERS_restoredno way back/);
    await vscode.screenshot('walkthrough-done');
  });

  it('runs a command that is searched in the palette', async () => {
    await vscode.runCommand('View: Toggle Primary Side Bar Visibility');
    await vscode.page.locator('.sidebar').waitFor({ state: 'hidden' });
  });
});
