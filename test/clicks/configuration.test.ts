import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { RetentionPolicy } from 'nats';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { writeFiles } from '../support/disk/writeFiles';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions, newestVersion } from '../support/servers/tools';
import { createSampleStreams, withClient } from '../support/streams/sampleStreams';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import { openWithContexts } from '../support/vscode/openWithContexts';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('a draft of a stream change', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  let vscode: VscodePage;

  beforeEach(async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(server.url);
    vscode = cleanUp(await openWithContexts(folder(), { local: { url: server.url } }), (each) => each.close());
  });

  const findCodeLens = (text: string) =>
    vscode.page.locator('.codelens-decoration a').filter({ hasText: text }).first();
  const maxMsgsLine = () => vscode.page.locator('.view-line').filter({ hasText: '"max_msgs"' });

  it('still offers a preview of its changes after Save As and a window reload', async () => {
    const planLens = findCodeLens('Preview Changes to 2 Streams in local');
    const tab = vscode.page.locator('.tab').filter({ hasText: 'Other.jsonc' });
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.selectTreeRows('Contexts', [/^EVENTS/, /^ORDERS/]);
    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Edit Stream Configuration…');
    await planLens.waitFor();
    await vscode.screenshotInBothThemes('change-streams');

    await maxMsgsLine().click();
    await vscode.page.keyboard.press('Control+/');
    await vscode.runCommand('File: Save As...');
    const name = vscode.quickInput.locator('input.input');
    await eventually(async () => assert.match(await name.inputValue(), /Change 2 streams in local/));
    await vscode.typeInput('/JetStream drafts/Other.jsonc');
    await tab.waitFor();
    await planLens.waitFor();

    // VS Code saves the list of open editors only periodically, so the URL names the editor to open.
    const payload = JSON.stringify([['openFile', 'jetstream-draft:/JetStream%20drafts/Other.jsonc']]);
    await vscode.open(`${vscode.url}&payload=${encodeURIComponent(payload)}`);
    await tab.waitFor();
    await planLens.waitFor();
    await vscode.page.locator('.squiggly-error').first().waitFor({ state: 'detached' });

    // An edited draft closes without a prompt to save it.
    await maxMsgsLine().click();
    await vscode.page.keyboard.press('End');
    await vscode.page.keyboard.type(' // more');
    await tab.hover();
    await tab.locator('.tab-actions .action-label').click();
    await tab.waitFor({ state: 'detached' });
  });

  it('prompts for an undo folder when it is applied in a window without a workspace', async () => {
    await vscode.openWithoutFolder();
    await vscode.openContainer('JetStream');
    await vscode.treeRow('Contexts', /^local/);
    const buttons = vscode.page.locator('.sidebar .monaco-button');
    await eventually(async () => assert.deepEqual(await buttons.allInnerTexts(), ['Open Folder']));
    await vscode.screenshot('no-folder');

    await vscode.runCommand('NATS JetStream: Edit Stream Configuration…');
    await vscode.pickMany(['EVENTS', 'ORDERS']);
    await maxMsgsLine().click();
    await vscode.page.keyboard.press('Control+/');
    for (const key of ['End', 'ArrowLeft', 'Backspace', 'Backspace']) await vscode.page.keyboard.press(key);
    await vscode.page.keyboard.type('100000');
    await findCodeLens('Preview Changes to 2 Streams in local').click();
    await locatePageButton(vscode, 'Apply (2)').waitFor();
    await vscode.screenshotInBothThemes('change-streams-plan');
    await locatePageButton(vscode, 'Apply (2)').click();

    // `chooseFolder` needs a subfolder to detect that the dialog has listed the folder.
    mkdirSync(folder('chosen', 'other'), { recursive: true });
    await vscode.chooseFolder(folder('chosen'));
    await vscode.waitForNotification(/Configuration of local: 2 updated/);
    const [saved = ''] = readdirSync(folder('chosen', 'local', 'undo')).filter((name) => !name.startsWith('.'));
    assert.ok(existsSync(folder('chosen', 'local', 'undo', saved, 'stream_ORDERS.json')));
  });
});

describe('a plan that moves an interest stream', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();

  it('shows its steps, and asks for the name of a stream whose publishers it pauses', async () => {
    const cluster = cleanUp(await startCluster({ version: newestVersion, name: 'east', size: 2 }), (each) =>
      each.stop(),
    );
    const stream = { name: 'EVENTS', retention: RetentionPolicy.Interest, max_msgs: 1000 };
    await withClient(cluster.url, (_, jsm) => jsm.streams.add(stream));
    writeFiles(folder('workspace'), {
      '.vscode/settings.json': { 'jetstream.configurationFolders': { prod: 'nats' } },
      'nats/stream_EVENTS.json': { ...stream, placement: { cluster: 'east' } },
    });
    const vscode = cleanUp(await openWithContexts(folder(), { prod: { url: cluster.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^prod/);
    await vscode.runContextMenuEntry('Contexts', /^Configuration files/, 'Apply Configuration (Create or Update)…');
    const waitForLine = (text: RegExp) => vscode.page.locator('.view-line').filter({ hasText: text }).waitFor();
    await waitForLine(/PAUSES\sthe\spublishers/);
    await waitForLine(/2\.\sMove\sthe\sstream/);
    await vscode.screenshot('move-plan');

    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.waitForInputPrompt(/EVENTS will reject publishers/);
    await vscode.screenshot('move-confirmation');
    await vscode.typeInput('EVENTS');
    await vscode.waitForNotification(/Configuration of prod: 1 updated/);
    await vscode.screenshot('move-applied');
  });
});
