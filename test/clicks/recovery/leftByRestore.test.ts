import assert from 'node:assert/strict';
import { connect } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startCluster } from '../../support/servers/cluster';
import { waitForLeaderWithMissingPeer } from '../../support/servers/waitForLeaderWithMissingPeer';
import { natsServerVersions } from '../../support/servers/tools';
import { createInterruptedRestores } from '../../support/streams/interruptedRestores';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('Leftovers of failed restores in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('can be deleted after typing their names, or replaced from a backup', async () => {
    const cluster = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const restoring = cleanUp(await connect({ servers: cluster.url }), (nc) => nc.close());
    await createInterruptedRestores(cluster.url, restoring, temp('workspace', 'jetstream-backups'));
    const url = cluster.servers.map((server) => server.url).join(',');
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(640);

    await waitForLeaderWithMissingPeer(restoring, 'EMPTY');
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^shop3 at risk/);
    assert.match(await vscode.readRowTooltip('Recovery', /^shop/), /healthy: 1/);
    await vscode.treeRow('Recovery', /^EMPTYpossible leftover/);
    await vscode.screenshotInBothThemes('left-by-restore-recovery');

    await vscode.runCommand('NATS JetStream: Clean Up Failed Restore…');
    await vscode.pickMany(['EMPTY', 'NAME']);
    await vscode.waitForInputPrompt(/^EMPTY is empty, and n\d never received its replica\. Type its name to delete it/);
    await vscode.screenshot('left-by-restore-clean-up');
    await vscode.typeInput('EMPTY');
    await vscode.waitForInputPrompt(/^The name NAME is in use/);
    await vscode.typeInput('NAME');
    await vscode.waitForNotification(
      /Deleted the leftovers of failed restores of EMPTY.*NAME\. The names are available again/,
    );
    await vscode.treeRow('Recovery', /^shop1 at risk/);
    assert.match(await vscode.readRowTooltip('Recovery', /^shop/), /healthy: 1/);

    await vscode.clickRowButton('Recovery', /^SAVED/, 'Restore Streams…');
    await vscode.review.replace(
      'SAVED',
      'Replace without a backup',
      /This deletes SAVED on the server\. No backup will be taken/,
    );
    await vscode.waitForDialog(/Delete SAVED in shop without a backup/);
    await vscode.screenshot('left-by-restore-restore');
    await vscode.answerDialog('Delete Without Backup');
    await vscode.typeInput('SAVED');
    await vscode.waitForNotification(/Restored SAVED into shop: 60 messages/);
    assert.deepEqual(await withClient(cluster.url, (_, jsm) => jsm.streams.names().next()), ['ORDERS', 'SAVED']);
  });
});
