import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay, type Relay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { retryInputUntil } from '../../support/vscode/retryInputUntil';
import type { VscodePage } from '../../support/vscode/vscodePage';

describe('protected and read-only contexts', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  /** Relay that counts the traffic of the protected context. */
  let prodRelay: Relay;
  /** Relay that counts the traffic of the read-only context. */
  let archiveRelay: Relay;
  let vscode: VscodePage;

  beforeEach(async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(server.url);
    prodRelay = cleanUp(await startRelay({ target: `127.0.0.1:${server.port}` }), (each) => each.cut());
    archiveRelay = cleanUp(await startRelay({ target: `127.0.0.1:${server.port}` }), (each) => each.cut());
    const settings = {
      'jetstream.protectedContexts': ['prod*'],
      'jetstream.readOnlyContexts': ['archive'],
      // Renders terminal text into the DOM, where the test can read it.
      'terminal.integrated.gpuAcceleration': 'off',
    };
    const contexts = { 'prod-eu': { url: prodRelay.url }, archive: { url: archiveRelay.url } };
    const tasks = [{ label: 'Save the archive', type: 'jetstream', action: 'backup', context: 'archive' }];
    mkdirSync(folder('workspace', '.vscode'), { recursive: true });
    writeFileSync(folder('workspace', '.vscode', 'tasks.json'), JSON.stringify({ version: '2.0.0', tasks }));
    vscode = cleanUp(await openWithContexts(folder(), contexts, { settings }), (each) => each.close());
  });

  it('are not connected to by the Contexts view, a task or a schedule until the user allows it', async () => {
    await expandProtectedContext();
    await vscode.screenshotInBothThemes('protected-context');
    await vscode.open();
    await expandProtectedContext();
    assertNoTraffic(prodRelay);
    await (await vscode.treeRow('Contexts', /^Connect/)).click();
    await vscode.treeRow('Contexts', /^ORDERS/);

    await retryInputUntil(
      () => vscode.runCommand('Tasks: Run Task'),
      () => vscode.quickPickRow('Save the archive').isVisible(),
    );
    await vscode.pickQuickPick('Save the archive');
    await vscode.waitForDialog(/Allow this task to connect to archive\?/);
    await vscode.screenshot('task-asks');
    await vscode.answerDialog('Cancel');
    await vscode.page.locator('.xterm-rows', { hasText: /not allowed to connect to archive/ }).waitFor();

    await vscode.runContextMenuEntry('Contexts', /^archive/, 'Schedule Backups…');
    await vscode.pickQuickPick('Every 6 hours');
    await vscode.waitForInputPrompt(/^Local time/);
    await vscode.page.keyboard.press('Enter');
    await vscode.pickQuickPick('Configuration and data');
    await vscode.pickQuickPick('Keep all backups');
    await vscode.pickQuickPick('Local backup folder');
    await vscode.treeRow('Contexts', /^archive.*backup due/);
    assertNoTraffic(archiveRelay);
    await vscode.clickNotification(/scheduled backup of archive is due/, 'Back Up Now');
    await vscode.treeRow('Contexts', /^archive.*scheduled/);
    assert.match(await vscode.readRowTooltip('Contexts', /^archive/), /Next backup: .*\d\d:\d\d/);
    await vscode.screenshot('scheduled-context');
  });

  async function expandProtectedContext(): Promise<void> {
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', 'prod-eu');
    await vscode.treeRow('Contexts', /^Connect/);
  }
});

function assertNoTraffic(relay: Relay): void {
  assert.equal(relay.sent + relay.received, 0, 'the extension connected without consent');
}
