import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as SampleData from '../../scripts/demo/sampleData.mjs';
import { eventually } from '../support/eventually';
import { scriptModule } from '../support/scriptModule';
import { startCluster, type Cluster } from '../support/servers/cluster';
import { withClient } from '../support/streams/sampleStreams';
import { planOrdersLimitChange, restoreOrdersUnderNewName } from '../support/vscode/firstSteps';
import { HistoryPage } from '../support/vscode/pages/historyPage';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { RecoveryMapPage } from '../support/vscode/pages/recoveryMapPage';
import { retryInputUntil } from '../support/vscode/retryInputUntil';
import type { VscodePage } from '../support/vscode/vscodePage';
import { writeSet } from '../unit/catalog/catalogSets';
import { daysAgo, recordDrill, recordRun } from '../unit/jobs/history/historyFixtures';

/** Follows the README's first steps on a cluster with the demo's streams, and saves the screenshots in `target`. */
export async function takePictures(version: string, target: string): Promise<void> {
  const cluster = await startCluster({ version, name: 'east', config: (server) => `server_tags: [${server}]` });
  const folder = mkdtempSync(join(tmpdir(), 'pictures-'));
  let vscode: VscodePage | undefined;
  try {
    const { makeSampleData } = await scriptModule<typeof SampleData>('demo/sampleData.mjs');
    await withClient(cluster.url, makeSampleData);
    const settings = { 'breadcrumbs.enabled': false, 'workbench.statusBar.visible': false };
    vscode = await openWithContexts(folder, { shop: { url: cluster.url } }, { settings });
    await vscode.page.setViewportSize({ width: 1100, height: 560 });
    await vscode.openContainer('JetStream');
    await showRestore(vscode);
    await saveScreenshot(vscode, join(target, 'restore.png'), '.monaco-workbench', 560);
    await showPlan(vscode, join(folder, 'workspace'));
    await saveScreenshot(vscode, join(target, 'plan.png'), '.part.editor', 470);
    await showRecovery(vscode, cluster);
    await saveScreenshot(vscode, join(target, 'recovery.png'), '.part.editor', 690);
    await showLoss(vscode, cluster);
    await saveScreenshot(vscode, join(target, 'loss.png'), '.monaco-workbench', 560);
    await showHistory(vscode, join(folder, 'workspace', 'jetstream-backups'));
    await saveScreenshot(vscode, join(target, 'history.png'), '.part.editor', 400);
  } finally {
    await vscode?.close();
    await cluster.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function showRestore(vscode: VscodePage): Promise<void> {
  await vscode.runContextMenuEntry('Contexts', /^shop/, 'Back Up Account');
  await vscode.expandTreeRow('Backups', /\d3 streams/);
  await vscode.runContextMenuEntry('Backups', /^ORDERS/, 'Restore Streams…');
  await restoreOrdersUnderNewName(vscode);
  await vscode.expandTreeRow('Contexts', /^shop/);
  await vscode.treeRow('Contexts', /^Account3 of 4 backed up/);
  await vscode.expandTreeRow('Contexts', /^ORDERS/);
  await vscode.treeRow('Contexts', /^NEW/);
}

async function showPlan(vscode: VscodePage, workspace: string): Promise<void> {
  await vscode.runCommand('View: Close All Editors');
  await vscode.runContextMenuEntry('Contexts', /^shop/, 'Export Configuration (Save as Files)…');
  await planOrdersLimitChange(vscode, workspace);
  await hideSideBar(vscode);
}

async function hideSideBar(vscode: VscodePage): Promise<void> {
  await retryInputUntil(
    () => vscode.page.locator('.activitybar').getByRole('tab', { name: 'JetStream' }).click(),
    () => vscode.page.locator('.sidebar').isHidden(),
  );
}

/** Simulates the loss of the server that hosts ORDERS, a stream without a backup, and one replica of another stream. */
async function showRecovery(vscode: VscodePage, cluster: Cluster): Promise<void> {
  const lostServer = await withClient(cluster.url, async (nc, jsm) => {
    const server = (await jsm.streams.info('ORDERS')).cluster?.leader ?? '';
    await jsm.streams.delete('ORDERS_restored');
    await jsm.streams.add({ name: 'RETURNS', placement: { cluster: cluster.name, tags: [server] } });
    await jsm.streams.add({ name: 'PAYMENTS', num_replicas: 3 });
    for (const subject of ['RETURNS', 'PAYMENTS']) await eventually(() => nc.jetstream().publish(subject, 'one'));
    return server;
  });
  await vscode.runCommand('View: Close All Editors');
  await vscode.page.setViewportSize({ width: 1100, height: 760 });
  await vscode.runCommand('NATS JetStream: Assess Recovery…');
  const map = new RecoveryMapPage(vscode.page);
  await map.server(lostServer).waitFor();
  await vscode.runCommand('View: Close Primary Side Bar');
  await map.server(lostServer).click();
  await map.row('RETURNS').filter({ hasText: 'unrecoverable' }).waitFor();
}

/** Deletes every stream, recreates one as an application would, and opens the review of the restore. */
async function showLoss(vscode: VscodePage, cluster: Cluster): Promise<void> {
  await vscode.runCommand('NATS JetStream: Stop Simulation');
  await vscode.runCommand('View: Close All Editors');
  await vscode.page.setViewportSize({ width: 1280, height: 560 });
  await withClient(cluster.url, async (_, jsm) => {
    const { config } = await jsm.streams.info('ORDERS');
    for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    await jsm.streams.add(config);
  });
  await vscode.openContainer('JetStream');
  await vscode.treeRow('Contexts', /^shop3 streams lost data/);
  await (await vscode.treeRow('Contexts', /^Restore Lost Streams/)).click();
  await vscode.review.waitFor(/2 consumers missing.*3 streams will be restored/);
}

/** Shows a month of generated nightly backups, with one failed run and weekly drills. */
async function showHistory(vscode: VscodePage, location: string): Promise<void> {
  const context = 'prod';
  for (let day = 30; day > 0; day--) {
    const time = daysAgo(day - 0.7);
    const run = 31 - day;
    if (day === 5) {
      await recordRun(location, time, 1, 'Could not connect to the server: connection refused.', context);
      continue;
    }
    const streams = {
      AUDIT: { first: 1, last: 52_000 * run },
      KV_settings: { first: 1, last: 400, messages: 250 + ((run * 37) % 150) },
      ORDERS: { first: 1, last: 9000 + 30 * run * run },
    };
    const set = await writeSet(location, time, streams, { context });
    if (day % 7 === 2) await recordDrill(set, time + 60_000);
  }
  await vscode.runCommand('View: Close All Editors');
  await hideSideBar(vscode);
  await vscode.page.setViewportSize({ width: 1100, height: 760 });
  await vscode.runCommand('NATS JetStream: Show Backup History');
  await vscode.pickQuickPick(context);
  await new HistoryPage(vscode.page).waitForHeadline(/^The last backup succeeded/);
}

/** Saves a screenshot of the top of a window part, after clearing notifications and tooltips. */
async function saveScreenshot(vscode: VscodePage, path: string, selector: string, height: number): Promise<void> {
  await vscode.runCommand('Notifications: Clear All Notifications');
  await vscode.page.mouse.move(0, 0);
  const box = await vscode.page.locator(selector).boundingBox();
  if (box === null) throw new Error(`${path}: VS Code does not show ${selector}`);
  await vscode.page.screenshot({ path, clip: { ...box, height } });
}
