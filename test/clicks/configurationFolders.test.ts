import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createSampleStreams, withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('the configuration folders of staging and prod', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  const urls = { prod: '', staging: '' };
  let vscode: VscodePage;

  beforeEach(async () => {
    for (const context of ['prod', 'staging'] as const) {
      const server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
      urls[context] = cleanUp(server, (each) => each.stop()).url;
      await createSampleStreams(server.url);
    }
    write('config/nats/context.txt', 'prod');
    mkdirSync(folder('workspace'));
    git('init', '--quiet');
  });

  it('take an edit to staging, and then to prod with a warning', async () => {
    await open();
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(380);
    await saveStaging('infra/nats/staging');
    assert.deepEqual(readMapping('workspace'), { staging: 'infra/nats/staging' });

    await vscode.openFile('stream_ORDERS.json');
    await vscode.page.locator('.view-line').filter({ hasText: '"max_msgs"' }).click();
    for (const key of ['End', 'ArrowLeft', 'Backspace', 'Backspace']) await vscode.page.keyboard.press(key);
    await vscode.page.keyboard.type('1000');
    await vscode.page.keyboard.press('Control+s');
    await vscode.expandTreeRow('Contexts', /^staging/);
    await eventually(async () => assert.equal(await vscode.rowBadge('Contexts', /^ORDERSdiffers/), 'M'));
    await lens('Apply to staging').waitFor();
    await vscode.screenshot('folders-drift');

    await lens('Diff with Server').click();
    await vscode.page.getByRole('tab', { name: 'stream_ORDERS.json (live in staging) ↔ file' }).waitFor();
    await vscode.page.locator('.line-insert').first().waitFor();
    await vscode.screenshot('folders-diff');

    await vscode.openFile('stream_ORDERS.json');
    await lens('Apply to staging').click();
    await vscode.page.locator('.monaco-diff-editor').waitFor();
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.treeRow('Contexts', /^Configuration filesin sync/);
    assert.deepEqual(await readLimits(), { staging: 1000, prod: -1 });

    await vscode.openFile('stream_ORDERS.json');
    await lens('Apply to Another Context…').click();
    await vscode.pickQuickPick('prod');
    await vscode.page.locator('.monaco-diff-editor').waitFor();
    await eventually(async () => assert.match(await vscode.editorText(), /applies\s+files\s+of\s+staging\s+to\s+prod/));
    await vscode.screenshot('folders-promotion');
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.waitForDialog('This plan applies files of staging to prod.');
    assert.deepEqual(await readLimits(), { staging: 1000, prod: -1 });
    await vscode.answerDialog('Apply');
    await vscode.waitForNotification(/Configuration of prod: 1 updated/);
    assert.deepEqual(await readLimits(), { staging: 1000, prod: 1000 });

    const names = ['EVENTS', 'KV_settings', 'ORDERS', 'ORDERS_consumer_DISPATCH', 'ORDERS_consumer_NEW'];
    assert.deepEqual(git('ls-files', '--others', '--exclude-standard').trim().split('\n'), [
      '.vscode/settings.json',
      ...names.map((name) => `infra/nats/staging/stream_${name}.json`),
    ]);
  });

  it("list the context first that a file's path names", async () => {
    write('workspace/nats/staging/stream_OTHER.json', { name: 'OTHER', subjects: ['other'] });
    await open();
    await vscode.openFile('stream_OTHER.json');
    await lens('Apply to…').click();
    await vscode.quickPickRow('prod').waitFor();
    assert.match(await vscode.quickInput.locator('.monaco-list-row[data-index="0"]').innerText(), /^\s*staging/);
  });

  it("follow each root's own setting in a multi-root workspace, including the Explorer's menu", async () => {
    write('ops/.vscode/settings.json', { 'jetstream.configurationFolders': { prod: 'live' } });
    write('ops/live/streams/orders.json', { name: 'ORDERS', subjects: ['orders.>'], max_age: 864e11, max_mesages: 5 });
    write('ops/live/package.json', { name: 'tools', version: '1.0.0' });
    write('workspace/live/stream_OTHER.json', { name: 'OTHER', subjects: ['other'] });
    write('both.code-workspace', { folders: [{ path: 'workspace' }, { path: 'ops' }] });
    await open();
    await vscode.openWorkspace(folder('both.code-workspace'));

    await vscode.openFile('stream_OTHER.json');
    await lens('Apply to…').waitFor();
    await vscode.openFile('orders.json');
    await lens('Apply to prod').waitFor();
    await vscode.page.locator('.squiggly-warning').first().waitFor();
    await vscode.page
      .locator('.editor-actions')
      .getByRole('button', { name: 'Diff Configuration with Server' })
      .waitFor();
    const explorerRow = (name: string) =>
      vscode.page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: name });
    await vscode.openContextMenu(explorerRow('package.json'));
    assert.equal(await vscode.page.getByRole('menuitem', { name: 'JetStream' }).count(), 0);
    await vscode.page.keyboard.press('Escape');
    await vscode.openContextMenu(explorerRow('streams'));
    await vscode.screenshot('folders-explorer');
    await vscode.chooseMenuEntry('Apply Configuration (Create or Update)…');
    await vscode.page.getByRole('tab', { name: 'Plan for prod' }).waitFor();

    await vscode.openContainer('JetStream');
    await saveStaging('staging', 'ops');
    assert.deepEqual(readMapping('ops'), { prod: 'live', staging: 'staging' });
    assert.ok(existsSync(folder('ops', 'staging', 'stream_ORDERS.json')));
    assert.ok(!existsSync(folder('workspace', '.vscode')));

    await vscode.runCommand('NATS JetStream: Choose Configuration Folder…');
    for (const answer of ['prod', 'Enter a Path…', 'workspace']) await vscode.pickQuickPick(answer);
    await vscode.waitForInputPrompt(/Path of the folder/);
    await vscode.typeInput('live');
    await vscode.pickQuickPick('Use Only the Chosen Folder');
    await vscode.waitForNotification(/is now the configuration folder of prod/);
    assert.deepEqual(['workspace', 'ops'].map(readMapping), [{ prod: 'live' }, { staging: 'staging' }]);
  });

  it('ignore the setting until the workspace is trusted', async () => {
    write('workspace/.vscode/settings.json', { 'jetstream.configurationFolders': { prod: 'planted' } });
    write('workspace/planted/stream_OTHER.json', { name: 'OTHER', subjects: ['other'] });
    await open(false);
    await vscode.openFile('stream_OTHER.json');
    await lens('Apply to…').waitFor();
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Export Configuration (Save as Files)…');
    await vscode.waitForNotification(/5 files written.* in jetstream-backups.prod.config/);

    await vscode.runCommand('Workspaces: Manage Workspace Trust');
    await vscode.page.locator('.workspace-trust-editor').getByRole('button', { name: 'Trust', exact: true }).click();
    await vscode.openFile('stream_OTHER.json');
    await lens('Apply to prod').waitFor();
  });

  const lens = (title: string) => vscode.page.locator('.codelens-decoration a').filter({ hasText: title }).first();
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder('workspace'), encoding: 'utf8' });

  async function open(trust = true): Promise<void> {
    const contexts = { prod: { url: urls.prod }, staging: { url: urls.staging } };
    vscode = cleanUp(await openWithContexts(folder(), contexts, { trust }), (each) => each.close());
  }

  async function saveStaging(path: string, root?: string): Promise<void> {
    await vscode.runContextMenuEntry('Contexts', /^staging/, 'Export Configuration (Save as Files)…');
    await vscode.quickPickRow('Enter a Path…').waitFor();
    await vscode.screenshot('folders-first-save');
    await vscode.pickQuickPick('Enter a Path…');
    if (root !== undefined) await vscode.pickQuickPick(root);
    await vscode.waitForInputPrompt(/Path of the folder/);
    await vscode.typeInput(path);
    await vscode.waitForNotification(/Configuration of staging: 5 files written/);
  }

  function write(path: string, content: object | string): void {
    mkdirSync(dirname(folder(path)), { recursive: true });
    writeFileSync(folder(path), typeof content === 'string' ? content : JSON.stringify(content, null, 2));
  }

  function readMapping(root: string): unknown {
    const text = readFileSync(folder(root, '.vscode', 'settings.json'), 'utf8');
    return (JSON.parse(text) as Record<string, unknown>)['jetstream.configurationFolders'];
  }

  async function readLimits(): Promise<Record<keyof typeof urls, number>> {
    const read = (url: string) => withClient(url, async (_, jsm) => (await jsm.streams.info('ORDERS')).config.max_msgs);
    return { staging: await read(urls.staging), prod: await read(urls.prod) };
  }
});
