import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { AccountCluster, messagesPerStream } from '../../support/servers/accountCluster';
import { natsServerVersions } from '../../support/servers/tools';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('Removing a lost server in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('removes the server from a replicated stream, then from the cluster after the data loss is confirmed', async () => {
    const cluster = cleanUp(await AccountCluster.start(natsServerVersions.at(-1) ?? ''), (each) => each.stop());
    await cluster.createStream('PAIR', ['n3', 'another']);
    await cluster.createStream('SAVED', ['n3']);
    await cluster.createStream('UNSAVED', ['n3']);
    const url = cluster.cluster.servers.map((server) => server.url).join(',');
    const sets = temp('workspace', 'jetstream-backups');
    await runBackup(backupRequest(plainSettings(cluster.cluster.url, 'shop'), sets, { streams: ['SAVED'] }));
    const system = { url, user: 'sys', password: 'sys' };
    const settings = { 'jetstream.protectedContexts': ['system'] };
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url }, system }, { settings }), (each) =>
      each.close(),
    );
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(640);
    // A graceful shutdown notifies the peers. After a kill, every stream listing would wait seconds for n3.
    await cluster.server('n3').end();

    await vscode.expandTreeRow('Contexts', /^shop/);
    await eventually(async () => assert.match(await vscode.rowBadge('Contexts', /^PAIR/), /^[!~]+$/));
    await vscode.collapseTreeRow('Contexts', /^shop/);
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.runContextMenuEntry('Recovery', /^shop/, 'Choose System Context…');
    await vscode.quickPickRow('system').waitFor();
    await vscode.screenshot('system-context-first');
    assert.match(await vscode.quickInput.locator('.monaco-list-row[data-index="0"]').innerText(), /^\s*system/);
    await vscode.pickQuickPick('system');
    await vscode.clickRowButton('Recovery', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^PAIRunavailable, no quorum/);
    await vscode.clickRowButton('Recovery', /^PAIR/, 'Remove Peer…');
    await vscode.waitForDialog(/Remove n3 from PAIR\?/);
    await vscode.screenshot('remove-peer');
    await vscode.answerDialog('Remove Peer…');
    await vscode.typeInput('n3');
    await vscode.waitForNotification(/n3 was removed\. PAIR has 2 replicas and is fully up to date/);
    assert.equal(await cluster.readMessageCount('PAIR'), messagesPerStream);

    await vscode.expandTreeRow('Recovery', /^shop/);
    await vscode.clickRowButton('Recovery', /^n3offline/, 'Remove Peer…');
    await vscode.waitForDialog(/Remove n3 from the cluster\?.*2 streams may lose messages/);
    await vscode.screenshot('remove-server');
    await vscode.answerDialog('Restore Them First…');
    await vscode.review.replace(
      'SAVED',
      'Replace without a backup',
      /This deletes SAVED on the server\. No backup will be taken/,
    );
    await vscode.answerDialog('Delete Without Backup');
    await vscode.typeInput('SAVED');
    await vscode.waitForNotification(/Restored SAVED into shop/);

    // The lists of servers and of scopes have one choice each, and are skipped.
    await vscode.runCommand('NATS JetStream: Remove Peer…');
    await vscode.pickQuickPick('shop');
    await vscode.waitForDialog(/Remove n3 from the cluster\?.*1 stream may lose messages: UNSAVED/);
    await vscode.screenshot('remove-only-choice');
    await vscode.answerDialog('Remove n3…');
    await vscode.typeInput('n3');
    await vscode.waitForInputPrompt(/How many streams/);
    await vscode.typeInput('1');
    await vscode.waitForInputPrompt(/system is protected/);
    // Back returns to the previous prompt, not to the confirmed dialog.
    await vscode.clickQuickInputButton('Back');
    await vscode.waitForInputPrompt(/How many streams/);
    await vscode.typeInput('1');
    await vscode.waitForInputPrompt(/system is protected/);
    await vscode.typeInput('system');
    await vscode.waitForNotification(/UNSAVED: Its messages .* are lost.* n3 was removed/);
    await vscode.screenshotInBothThemes('removed-server');
    assert.equal(await cluster.readMessageCount('SAVED'), messagesPerStream);
  });
});
