import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { AckPolicy } from 'nats';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import type { VscodePage } from '../support/vscode/vscodePage';

describe("a team's own configuration files, with Git turned off", () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  const all = { name: 'ALL', sources: [{ name: 'EU' }, { name: 'US' }] };
  let server: NatsServer;
  let vscode: VscodePage;

  function write(name: string, contents: object): void {
    mkdirSync(dirname(folder('workspace', name)), { recursive: true });
    writeFileSync(folder('workspace', name), JSON.stringify(contents));
  }
  const waitForLine = (text: RegExp, editor = '') =>
    vscode.page.locator(`${editor} .view-line`).filter({ hasText: text }).first().waitFor();

  beforeEach(async () => {
    write('.vscode/settings.json', {
      'git.enabled': false,
      'files.autoSave': 'off',
      'jetstream.configurationFolders': { local: 'nats' },
    });
    write('nats/all.json', all);
    server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.add(all);
      for (const name of ['pod-1', 'pod-2'])
        await jsm.consumers.add('ALL', { durable_name: name, ack_policy: AckPolicy.Explicit });
    });
    vscode = cleanUp(await openWithContexts(folder(), { local: { url: server.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^local/);
  });

  it('underline only the typo, and have CodeLenses and completion, if they are wrapped in "config"', async () => {
    const config = { name: 'ORDERS', subjects: ['orders.>'], max_mesages: 5, storage: 'file' };
    const names = ['orders.json', 'stream_ORDERS.json'];
    // Write every file first, because "Go to File" keeps the list of its first search.
    for (const name of names)
      writeFileSync(folder('workspace', 'nats', name), JSON.stringify({ config }, undefined, 2));
    write('nats/new.json', { config: {} });
    for (const name of names) {
      await vscode.openFile(name);
      await vscode.page.locator('.codelens-decoration a', { hasText: 'Apply to local' }).waitFor();
      await eventually(async () => assert.equal(await vscode.page.locator('.squiggly-warning').count(), 1));
      await vscode.page.locator('.view-line', { hasText: '"storage"' }).click();
      await vscode.page.keyboard.press('End');
      await vscode.page.keyboard.type(', "max_a');
      await vscode.page.locator('.suggest-widget .monaco-list-row', { hasText: 'max_age' }).waitFor();
      await vscode.screenshot(`wrapped-${name}`);
      await vscode.runCommand('File: Revert File');
    }
    await vscode.openFile('new.json');
    await waitForLine(/^\{"config":\{\}\}$/);
    for (const key of ['End', 'ArrowLeft', 'ArrowLeft']) await vscode.page.keyboard.press(key);
    await vscode.page.keyboard.type('"subj');
    await vscode.page.locator('.suggest-widget .monaco-list-row', { hasText: 'subjects' }).first().waitFor();
  });

  it("omit the consumers that were excluded in a row's menu", async () => {
    await vscode.expandTreeRow('Contexts', /^ALL/);
    await vscode.runContextMenuEntry('Contexts', /^Configuration files/, 'Diff Configuration with Server');
    await vscode.waitForNotification(/Only consumers without files differ/);
    await vscode.runContextMenuEntry('Contexts', /^pod-1no file/, 'Exclude from Files…');
    const input = vscode.page.locator('.quick-input-box input');
    await input.fill('pod-*');
    await vscode.screenshot('exclude-consumer');
    await input.press('Enter');
    await vscode.treeRow('Contexts', /^Configuration filesin sync/);
    await vscode.treeRow('Contexts', /^pod-20 pending/);
    renameSync(folder('workspace', 'nats'), folder('workspace', 'moved'));
    await vscode.runCommand('NATS JetStream: Export Configuration (Save as Files)…');
    await vscode.page.getByPlaceholder('nats does not exist').waitFor();
    await vscode.screenshot('missing-folder');
    await vscode.page.getByText('create it').click();
    await vscode.waitForNotification(/1 file written/);
    assert.deepEqual(readdirSync(folder('workspace', 'nats')), ['stream_ALL.json']);
  });

  it('are followed by an open plan and its diff', async () => {
    write('nats/all.json', { ...all, max_msgs: 10 });
    await vscode.openFile('all.json');
    await vscode.page.locator('.tab').filter({ hasText: 'all.json' }).dblclick();
    await vscode.runContextMenuEntry(
      'Contexts',
      /^Configuration files1 differs/,
      'Apply Configuration (Create or Update)…',
    );
    await locatePageButton(vscode, 'Apply (1)').waitFor();
    write('nats/all.json', { ...all, sources: [{ name: 'US', filter_subject: 'us.new' }, { name: 'ASIA' }] });
    await waitForLine(/removed\sEU/);
    await waitForLine(/ASIA/, '.editor.modified');
    await waitForLine(/"EU"/, '.line-delete');
    await vscode.screenshot('plan-sources');
    write('nats/all.json', { ...all, max_msgs: 20 });
    write('nats/regions/eu.json', { name: 'EU', subjects: ['eu.*'] });
    await vscode.page.locator('.tab').filter({ hasText: '2 files' }).waitFor();
    await vscode.page
      .locator('.editor-group-container.active .tab.active')
      .filter({ hasText: /^Plan for local$/ })
      .waitFor();

    await vscode.page
      .locator('.tab')
      .filter({ hasText: /^all\.json$/ })
      .click();
    await waitForLine(/"max_msgs":20/);
    for (const key of ['End', 'ArrowLeft', '0']) await vscode.page.keyboard.press(key);
    await waitForLine(/"max_msgs":200/);
    await vscode.page
      .locator('.tab')
      .filter({ hasText: /^Plan for local$/ })
      .click();
    await locatePageButton(vscode, 'Apply (2)').click();
    await vscode.waitForNotification(/Nothing was sent/);
    await waitForLine(/→\s200/);
    await vscode.screenshot('plan-refreshed');
    await locatePageButton(vscode, 'Apply (2)').click();
    await eventually(() =>
      withClient(server.url, async (_, jsm) => assert.equal((await jsm.streams.info('ALL')).config.max_msgs, 200)),
    );
  });
});
