import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { locatePageButton } from '../../support/vscode/pages/locatePageButton';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

const version = natsServerVersions.at(-1) ?? '';

describe('Recovery view in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let cluster: Cluster;

  beforeEach(async () => {
    const config = (server: string) => `server_tags: [${server}]`;
    cluster = cleanUp(await startCluster({ version, config }), (each) => each.stop());
  });

  /**
   * Creates a stream with one message on n3, then removes its placement constraint so that it can be restored on any
   * server.
   */
  const createStreamOnN3 = (name: string) =>
    withClient(cluster.url, async (nc, jsm) => {
      const placement = { cluster: cluster.name, tags: ['n3'] };
      const { config } = await jsm.streams.add({ name, subjects: [name], placement });
      const noPlacement: object = { placement: undefined };
      await jsm.streams.update(name, { ...config, ...noPlacement });
      await eventually(() => nc.jetstream().publish(name, 'one', { msgID: 'one' }));
    });

  /**
   * Shuts n3 down gracefully, which notifies its peers. If n3 were killed, every stream listing would wait seconds for
   * its reply.
   */
  const stopN3 = async () => await cluster.servers[2]?.end();

  async function openWorkbench(settings: Record<string, unknown> = {}): Promise<VscodePage> {
    const url = cluster.servers.map((server) => server.url).join(',');
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }, { settings }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(640);
    return vscode;
  }

  it('scales a stream with a single copy, and marks the count that has too few servers', async () => {
    await createStreamOnN3('UNSAVED');
    const vscode = await openWorkbench();
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.clickRowButton('Recovery', /^UNSAVEDsingle copy/, 'Scale Replicas…');
    await vscode.quickPickRow('Stays available if one server is lost.').waitFor();
    await vscode.screenshot('recovery-scale');
    assert.doesNotMatch(await vscode.quickPickRow('3').innerText(), /too few/);
    assert.match(await vscode.quickPickRow('5').innerText(), /too few servers online/);
    await vscode.pickQuickPick('3');
    await eventually(async () => assert.match(await vscode.editorText(), /UNSAVED[^]*num_replicas/));
  });

  it('simulates a server loss, then guides the user through a restore after the server stops', async () => {
    await withClient(cluster.url, (_, jsm) =>
      jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: 3 }),
    );
    await createStreamOnN3('SAVED');
    await createStreamOnN3('UNSAVED');
    const sets = temp('workspace', 'jetstream-backups');
    await runBackup(backupRequest(plainSettings(cluster.url, 'shop'), sets, { streams: ['SAVED'] }));
    const vscode = await openWorkbench({ 'jetstream.backupReminderDays': 7 });

    await vscode.expandTreeRow('Contexts', /^shop/);
    const activityBar = vscode.page.locator('.activitybar');
    await activityBar.getByRole('tab', { name: /2 streams in shop overdue for a backup/ }).waitFor();
    await vscode.screenshotInBothThemes('reminder');
    await vscode.collapseTreeRow('Contexts', /^shop/);

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^UNSAVEDsingle copy/);
    await vscode.screenshotInBothThemes('recovery-healthy');
    await vscode.runContextMenuEntry('Recovery', /^shop/, 'Sort Streams By…');
    await vscode.pickQuickPick('Age of the last verified backup');
    await eventually(async () => {
      // SAVED is the only stream with a backup.
      assert.match((await vscode.treeRows('Recovery')).at(-1) ?? '', /^SAVED/);
    });
    await vscode.runCommand('NATS JetStream: Sort Streams By…');
    await vscode.pickQuickPick('Severity');

    await vscode.clickRowButton('Recovery', /^shop/, 'Simulate Server Loss…');
    await vscode.pickMany(['n3']);
    await vscode.treeRow('Recovery', /^UNSAVEDunrecoverable/);
    await vscode.treeRow('Recovery', /^SAVEDneeds a restore/);
    await vscode.screenshotInBothThemes('recovery-supposed');

    await vscode.runCommand('NATS JetStream: Stop Simulation');
    await vscode.treeRow('Recovery', /^UNSAVEDsingle copy/);

    await stopN3();
    // The view must notice the loss without a refresh.
    await eventually(async () =>
      assert.match((await vscode.treeRows('Recovery'))[1] ?? '', /^UNSAVED \| offline, no backup/),
    );
    await vscode.treeRow('Recovery', /^SAVEDoffline/);
    await vscode.treeRow('Recovery', /^ORDERSavailable, no spare server/);
    await vscode.treeRow('Recovery', /^shop3 at risk/);
    await vscode.screenshotInBothThemes('recovery-lost');

    // The editor renders only its visible lines, and the restore is the third step of the runbook.
    await vscode.page.setViewportSize({ width: 1280, height: 1100 });
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.clickRowButton('Contexts', /^shop.*2 streams down/, 'Open Runbook');
    const expectInRunbook = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
    await expectInRunbook(/Start n3 if its disk is intact/);
    await locatePageButton(vscode, 'Back Up ORDERS').waitFor();
    await vscode.screenshotInBothThemes('runbook-lost');
    await locatePageButton(vscode, 'Back Up ORDERS').click();

    await expectInRunbook(/✓ \d\. ORDERS has a verified backup/);
    await expectInRunbook(/Make sure that the lost server is stopped/);
    await vscode.screenshot('runbook-backed-up');
    await locatePageButton(vscode, 'Restore SAVED…').click();
    await vscode.review.waitFor(/SAVED.*No response.*This deletes SAVED on the server\. No backup will be taken/s);
    await vscode.screenshotInBothThemes('recovery-give-up');
    await vscode.review.press('Delete and Replace');
    await vscode.answerDialog('Delete Without Backup');
    await vscode.screenshot('recovery-restore');
    await vscode.typeInput('SAVED');
    await vscode.waitForNotification(/Restored SAVED into shop: 1 message.*which did not respond, was deleted/);
    await vscode.clickRowButton('Recovery', /^shop/, 'Open Runbook');
    await expectInRunbook(/✓ \d\. ORDERS has a verified backup/);
    await expectInRunbook(/✓ \d\. SAVED is available again/);
    await vscode.treeRow('Recovery', /^shop2 at risk/);
    assert.match(await vscode.readRowTooltip('Recovery', /^shop/), /healthy: 1/);
    await locatePageButton(vscode, 'Restore SAVED…').waitFor({ state: 'detached' });
    await vscode.screenshotInBothThemes('runbook-restored');

    await vscode.runContextMenuEntry('Recovery', /^shop/, 'Open Recovery Report…');
    await vscode.pickQuickPick('Markdown');
    await eventually(async () => assert.match(await vscode.editorText(), /# Recovery report for shop/));
    await vscode.screenshot('recovery-report');
  });

  it('promotes the mirror of a lost stream step by step', async () => {
    await createStreamOnN3('COPIED');
    await withClient(cluster.url, async (_, jsm) => {
      const placement = { cluster: cluster.name, tags: ['n1'] };
      await jsm.streams.add({ name: 'COPY', mirror: { name: 'COPIED' }, placement });
      await eventually(async () => assert.equal((await jsm.streams.info('COPY')).state.messages, 1));
    });
    await stopN3();
    const vscode = await openWorkbench();

    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^COPIEDoffline/);
    await vscode.clickRowButton('Recovery', /^COPIED/, 'Promote Mirror…');
    await vscode.quickPickRow('Copy COPY as COPIED.').waitFor();
    await vscode.screenshotInBothThemes('promotion-name');
    await vscode.pickQuickPick('Copy COPY as COPIED.');
    await vscode
      .quickPickRow('1. If the disks are intact, start the servers of COPIED and skip the remaining steps.')
      .waitFor();
    await vscode.screenshotInBothThemes('promotion-steps');
    await vscode.pickQuickPick('2. Copy COPY as COPIED.');
    await vscode.screenshot('promotion-subjects');
    await vscode.typeInput('COPIED');
    await vscode.review.waitFor(/as COPIED.*This deletes COPIED on the server/);
    await vscode.screenshot('promotion-restore');
    await vscode.review.press('Delete and Replace');
    await vscode.answerDialog('Delete Without Backup');
    await vscode.typeInput('COPIED');
    await vscode.waitForNotification(/Restored COPIED into shop: 1 message.*which did not respond, was deleted/);
    await vscode.clickNotification(/step 2 of \d is done/, 'Next Step…');
    await vscode.quickPickRow('4. Resume publishing, and back up COPIED.').waitFor();
    await vscode.screenshot('promotion-next');
  });
});
