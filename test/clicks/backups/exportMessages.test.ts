import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpStream } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { anySetRow } from '../../support/vscode/trees/rowText';
import { retryInputUntil } from '../../support/vscode/retryInputUntil';
import { ContextMenu } from '../../support/vscode/trees/contextMenu';
import { inputTimeoutMs } from '../../support/vscode/vscodeWindow';

describe('a stream in the Backups view', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is exported as JSON Lines from its context menu', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    await backUpStream(url, 'ORDERS', temp('workspace', 'jetstream-backups'));
    const vscode = cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.view('Contexts').locator('.pane-header').click();
    await vscode.expandTreeRow('Backups', anySetRow);
    await vscode.runContextMenuEntry('Backups', /^ORDERS500/, 'Messages as JSON Lines…');

    const path = temp('workspace', 'orders.jsonl');
    const input = vscode.quickInput.locator('input.input');
    await eventually(async () => assert.match(await input.inputValue(), /ORDERS\.jsonl$/));
    await input.fill(path);
    await retryInputUntil(
      () => vscode.quickInput.getByRole('button', { name: 'OK' }).click({ timeout: inputTimeoutMs }),
      () => input.isHidden(),
    );
    await vscode.waitForNotification(/Exported 500 messages of ORDERS to orders\.jsonl/);
    await vscode.screenshot('export-messages-result');
    assert.equal(readFileSync(path, 'utf8').match(/^\{"seq":/gm)?.length, 500);
    await vscode.clickNotification(/Exported 500/, 'Open');
    await eventually(async () => assert.match(await vscode.editorText(), /"seq":1,"time"/));
    await vscode.openContextMenu(await vscode.treeRow('Backups', /^ORDERS500/));
    await new ContextMenu(vscode.page).openSubmenu('Export');
    await vscode.screenshot('export-messages-menu');
  });
});
