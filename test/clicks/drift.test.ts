import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createSampleStreams, withClient } from '../support/streams/sampleStreams';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import { openWithContexts } from '../support/vscode/openWithContexts';
import type { VscodePage } from '../support/vscode/vscodePage';

describe('configuration drift', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  const file = (name: string) => folder('workspace', 'jetstream-backups', 'local', 'config', name);
  let server: NatsServer;
  let vscode: VscodePage;

  beforeEach(async () => {
    mkdirSync(folder('workspace'));
    execFileSync('git', ['init', '--quiet'], { cwd: folder('workspace') });
    server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(server.url);
    vscode = cleanUp(await openWithContexts(folder(), { local: { url: server.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(560);
  });

  it('is marked in the Contexts view and can be resolved from its rows', async () => {
    await backUpConfiguration();
    await compareFromBackupsView();
    await checkDriftDecorations();
    await createMissingStream();
    await overwriteChangedFile();
  });

  async function waitForDrift(state: string): Promise<void> {
    await eventually(async () =>
      assert.match(await vscode.readRowTooltip('Contexts', /^Configuration files/), new RegExp(`State: ${state}`)),
    );
  }

  async function backUpConfiguration(): Promise<void> {
    await vscode.runCommand('NATS JetStream: Export Configuration (Save as Files)…');
    await vscode.pickQuickPick('jetstream-backups/local/config');
    await vscode.waitForNotification(/Configuration of local: 5 files written/);
    await vscode.treeRow('Backups', /^Exported files3 streams/);
    const menu = await vscode.readMenuEntries('Backups', /^Exported files/);
    for (const entry of [
      'Diff Configuration with Server',
      'Apply Configuration (Create or Update)…',
      'Reveal in Explorer View',
      'Copy Path',
    ]) {
      assert.ok(menu.includes(entry), `"${entry}" is not among: ${menu.join(', ')}`);
    }
  }

  async function compareFromBackupsView(): Promise<void> {
    await vscode.expandTreeRow('Backups', /^Exported files/);
    await (await vscode.treeRow('Backups', /^stream_ORDERS\.json/)).click();
    await eventually(async () => assert.match(await vscode.editorText(), /"ORDERS"/));
    await vscode.screenshotInBothThemes('backups-configuration');
    const orders = file('stream_ORDERS.json');
    writeFileSync(orders, readFileSync(orders, 'utf8').replace('"max_msgs": -1', '"max_msgs": 9007199254740993'));
    await vscode.page
      .locator('.editor-actions')
      .getByRole('button', { name: 'Diff Configuration with Server' })
      .click();
    await waitForDiff();
    await vscode.page.locator('.editor-actions').getByRole('button', { name: 'Apply…' }).waitFor();
    await vscode.screenshotInBothThemes('compare-one');
    await vscode.runCommand('View: Close All Editors');
    await diffTab().waitFor({ state: 'detached' });
  }

  async function checkDriftDecorations(): Promise<void> {
    writeFileSync(file('stream_RETURNS.json'), '{"name":"RETURNS","subjects":["returns"]}');
    writeFileSync(file('stream_ORDERS_consumer_OLD.json'), '{"durable_name":"OLD","ack_policy":"explicit"}');
    rmSync(file('stream_EVENTS.json'));
    rmSync(file('stream_ORDERS_consumer_DISPATCH.json'));
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.expandTreeRow('Contexts', /^ORDERSdiffers/);
    await vscode.treeRow('Contexts', /^OLDmissing/);
    await waitForDrift('1 differs · 2 not on the server · 2 without a file');
    await vscode.expandTreeRow('Contexts', /^Configuration files1 differs/);
    await vscode.treeRow('Contexts', /^RETURNSmissing/);
    const rows = [/^ORDERSdiffers/, /^EVENTSno file/, /^RETURNS/, /^OLD/, /^DISPATCH/, /^NEW/, /^KV_settings/];
    await eventually(async () => {
      const badges = await Promise.all(rows.map((row) => vscode.rowBadge('Contexts', row)));
      assert.deepEqual(badges, ['M', 'U', 'D', 'D', 'U', '', '']);
    });
    const tooltip = await vscode.readRowTooltip('Contexts', /^ORDERSdiffers/, 'drift-tooltip');
    assert.match(tooltip, /Differs from stream_ORDERS\.json in 1 field/);
    assert.match(tooltip, /max_msgs: unlimited → 9,007,199,254,740,993 messages\n/);
    const activity = vscode.page.locator('.activitybar').getByRole('tab', { name: 'JetStream' });
    await activity.locator('.badge-content').getByText('1', { exact: true }).waitFor();
    await vscode.screenshotInBothThemes('drift');
  }

  async function createMissingStream(): Promise<void> {
    assert.deepEqual(await vscode.readMenuEntries('Contexts', /^RETURNSmissing/), [
      'Apply Configuration (Create or Update)…',
      'Reveal in Explorer View',
      'Copy Path',
    ]);
    await vscode.clickRowButton('Contexts', /^RETURNSmissing/, 'Apply Configuration (Create or Update)…');
    await eventually(async () => assert.match(await vscode.editorText(), /RETURNS\s+will\s+be\s+empty/));
    await locatePageButton(vscode, 'Apply (1)').click();
    await waitForDrift('1 differs · 1 not on the server · 2 without a file');
    await vscode.treeRow('Contexts', /^RETURNS0 messages/);
    await withClient(server.url, (_, jsm) => jsm.streams.info('RETURNS'));
  }

  async function overwriteChangedFile(): Promise<void> {
    await (await vscode.treeRow('Contexts', /^ORDERS1 field/)).click();
    await waitForDiff();
    // The notification offers "Show Source Control" only after VS Code has opened the repository.
    await vscode.page.locator('.statusbar-item[id^="status.scm"]').first().waitFor();
    await vscode.runContextMenuEntry('Contexts', /^ORDERS1 field/, 'Export Configuration (Save as Files)…');
    await vscode.waitForDialog('Overwrite 1 file with the configuration of local?');
    await vscode.screenshot('configuration-overwrite');
    await vscode.answerDialog('Overwrite');
    await waitForDrift('1 not on the server · 1 without a file');
    await vscode.clickNotification(/2 files written/, 'Show Source Control');
    await vscode.page.locator('.scm-view .monaco-list-row').filter({ hasText: 'stream_ORDERS.json' }).first().waitFor();
    await vscode.screenshot('configuration-source-control');
  }

  const diffTab = () => vscode.page.locator('.tab').filter({ hasText: 'stream_ORDERS.json (live in local) ↔ file' });

  async function waitForDiff(): Promise<void> {
    await diffTab().waitFor();
    await vscode.page.locator('.editor.modified .view-line').filter({ hasText: 'max_msgs' }).first().waitFor();
  }
});
