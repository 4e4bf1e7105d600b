import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { RecoveryMapPage } from '../../support/vscode/pages/recoveryMapPage';
import type { VscodeOptions } from '../../support/vscode/servedVscode';

const version = natsServerVersions.at(-1) ?? '';

/** Names that a page or a Markdown preview would render as elements if it did not escape them. */
const markupStream = '<img_src=x&amp;onerror="alert(1)"|`A`';
const markupServer = 'n3<b>*x*</b>';

describe('the Recovery map', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  const backUp = (url: string, streams: string[]) =>
    runBackup(backupRequest(plainSettings(url, 'shop'), temp('workspace', 'jetstream-backups'), { streams }));

  async function open(
    contexts: Parameters<typeof openWithContexts>[1],
    options: Pick<VscodeOptions, 'settings' | 'theme'> = {},
  ) {
    const vscode = cleanUp(await openWithContexts(temp(), contexts, options), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.page.setViewportSize({ width: 1280, height: 900 });
    return { vscode, map: new RecoveryMapPage(vscode.page) };
  }

  /** Starts a cluster with ORDERS on every server, and SAVED and `markupStream` on the third. */
  async function startShop() {
    const config = (server: string) => `
      server_name: "${server === 'n3' ? markupServer : server}"
      server_tags: [${server}]
      accounts {
        APP { jetstream: enabled, users: [{ user: app, password: app }] }
        SYS { users: [{ user: sys, password: sys }] }
      }
      system_account: SYS
      no_auth_user: app`;
    const cluster = cleanUp(await startCluster({ version, config, name: 'east' }), (each) => each.stop());
    await withClient(cluster.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: 3 });
      const placement = { cluster: cluster.name, tags: ['n3'] };
      await jsm.streams.add({ name: 'SAVED', subjects: ['saved'], placement });
      await jsm.streams.add({ name: markupStream, subjects: ['markup'], placement });
      await eventually(() => nc.jetstream().publish('saved', 'one', { msgID: 'one' }));
    });
    await backUp(cluster.url, ['SAVED']);
    const url = cluster.servers.map((server) => server.url).join(',');
    return { cluster, contexts: { shop: { url }, system: { url, user: 'sys', password: 'sys' } } };
  }

  const healthyRows = [`${markupStream}: single copy`, 'ORDERS: healthy', 'SAVED: healthy'];
  const degradedRows = [
    `${markupStream}: unrecoverable`,
    'SAVED: restore from backup',
    'ORDERS: available, no spare server',
  ];

  it('simulates a server loss together with the view, and shows names that contain HTML as text', async () => {
    const { cluster, contexts } = await startShop();
    const { vscode, map } = await open(contexts);
    const { page } = vscode;
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await map.waitForRows(healthyRows);
    const leader = await withClient(cluster.url, async (_, jsm) => (await jsm.streams.info('ORDERS')).cluster?.leader);
    assert.deepEqual(
      await map.readReplicas('ORDERS'),
      ['n1', 'n2', markupServer].map((name) => (name === leader ? 'leader' : 'current')),
    );
    assert.deepEqual(await map.readReplicas('SAVED'), ['', '', 'leader']);
    await vscode.screenshotInBothThemes('map-healthy');

    await map.server(markupServer).press('Space');
    await map.waitForRows(degradedRows);
    await map.waitFor(`If ${markupServer} were lost. Nothing changes on the servers.`);
    await page.getByRole('tab', { name: /^Recovery: shop \(simulation\)/ }).waitFor();
    await vscode.treeRow('Recovery', /^shopsimulation · 2 unavailable/);
    await map.button(markupStream).press('ArrowDown');
    await page.keyboard.press('Enter');
    await map.waitFor(`In this simulation: No replica can be reached. Start ${markupServer} if the data is intact.`);
    assert.deepEqual(await map.row('SAVED').locator('.actions button').allInnerTexts(), ['Back Up…']);
    assert.equal(await map.frame.locator('img, b').count(), 0);
    await vscode.screenshotInBothThemes('map-simulation');

    await map.button('Open Report…').click();
    await vscode.pickQuickPick('Preview');
    await page.getByRole('tab', { name: /Preview.* Recovery report for shop/ }).waitFor();
    await map.frame.getByRole('cell', { name: markupStream, exact: true }).waitFor();
    await map.frame.getByText(`This report simulates the loss of ${markupServer}.`, { exact: true }).waitFor();
    assert.equal(await map.frame.locator('.markdown-body').locator('img, b, a, code').count(), 0);
    await vscode.screenshot('map-report');

    await (await vscode.treeRow('Recovery', /^shop/)).locator('.label-name').click();
    await map.waitForRows(degradedRows);
    assert.equal(await page.getByRole('tab', { name: /^Recovery: shop/ }).count(), 1);
    await vscode.runCommand('NATS JetStream: Stop Simulation');
    await map.waitForRows(healthyRows);
    assert.equal(await map.server(markupServer).isChecked(), false);
  });

  it('follows a cluster through the loss of a server, of its quorum and of all servers', async () => {
    const { cluster, contexts } = await startShop();
    const settings = { 'jetstream.systemContexts': { shop: 'system' } };
    const { vscode, map } = await open(contexts, { settings, theme: 'highContrast' });
    await vscode.runCommand('NATS JetStream: Assess Recovery…');
    await vscode.pickQuickPick('shop');
    await map.waitFor(/The meta group \(3 servers, 2 required\) has quorum/);
    // Collapse the Recovery view, so that only the map causes the refreshes.
    await vscode.view('Recovery').locator('.pane-header .twisty-container').click();
    await map.server('n1').check();
    await map.waitFor('If n1 were lost');
    await vscode.screenshot('map-simulation-high-contrast');
    await map.button('Stop Simulation').click();
    await map.waitForRows(healthyRows);

    await cluster.servers[2]?.end();
    await map.waitForRows([
      `${markupStream}: offline, no backup`,
      'SAVED: offline',
      'ORDERS: available, no spare server',
    ]);
    await eventually(async () => assert.equal((await map.readReplicas('ORDERS'))[2], 'offline'));
    assert.equal(await map.server(markupServer).isDisabled(), true);
    await map.button('SAVED').click();
    await map.waitFor(/Otherwise, restore the backup from .* with 1 message/);
    for (const width of [1280, 720]) {
      await map.resize(width);
      await vscode.screenshot(`map-lost-high-contrast-${width}`);
    }
    await map.resize(1280);

    await cluster.servers[1]?.end();
    await map.waitFor(/has no quorum: streams cannot be created, moved or restored/);
    await vscode.screenshot('map-no-quorum');
    await cluster.servers[0]?.end();
    await map.waitFor(/The current state is unknown\. This map is from/);
    await vscode.screenshot('map-outdated');
  });

  it('restores a stream of a protected standalone server only after the context is confirmed', async () => {
    const { url } = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const closing = cleanUp(
      createServer((socket) => socket.destroy()),
      async (each) => void (await once(each.close(), 'close')),
    );
    await once(closing.listen(0, '127.0.0.1'), 'listening');
    const stopped = { url: `nats://127.0.0.1:${(closing.address() as AddressInfo).port}` };
    await withClient(url, async (nc, jsm) => {
      for (const name of ['ORDERS', 'EVENTS']) await jsm.streams.add({ name, subjects: [name] });
      await nc.jetstream().publish('ORDERS', 'one');
    });
    await backUp(url, ['ORDERS']);
    const orders = await readStream(url, 'ORDERS');
    await deleteStream(url, 'ORDERS');
    const settings = { 'jetstream.protectedContexts': ['shop'] };
    const { vscode, map } = await open({ shop: { url }, stopped }, { settings });

    await vscode.runContextMenuEntry('Contexts', /^stopped/, 'Assess Recovery…');
    await map.waitFor(/Recovery could not be assessed/);
    await vscode.screenshot('map-unreachable');
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await map.waitForRows(['ORDERS: data loss', 'EVENTS: single copy']);
    await map.button('ORDERS').click();
    await map.button('Restore…').waitFor();
    await vscode.screenshotInBothThemes('map-standalone');
    await map.button('Restore Lost Stream…').click();
    await vscode.review.press('Restore');
    await vscode.waitForInputPrompt(/shop is protected/);
    await vscode.typeInput('shop');
    await vscode.waitForNotification(/Restored ORDERS into shop/);
    assert.deepEqual(await readStream(url, 'ORDERS'), orders);
    // The result opens in the map's editor group, independently of the notification, and covers the map.
    await vscode.page.getByRole('tab', { name: /^Information for Stream ORDERS/, selected: true }).waitFor();
    await vscode.page.getByRole('tab', { name: /^Recovery: shop/ }).click();
    await map.waitForRows(['EVENTS: single copy', 'ORDERS: healthy']);

    await vscode.expandTreeRow('Recovery', /^EVENTS/);
    await (await vscode.treeRow('Recovery', /^Show in Recovery Map/)).click();
    await map.waitFor(/It has no verified backup, so its messages are lost/);
    await vscode.screenshot('map-from-view');
    await vscode.page.getByRole('tab', { name: /^Recovery: stopped/ }).click();
    await vscode.treeRow('Recovery', /^Connection (refused|lost)/);
  });
});
