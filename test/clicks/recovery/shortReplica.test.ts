import assert from 'node:assert/strict';
import { InterestCluster } from '../../support/application/interestCluster';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { natsServerVersions } from '../../support/servers/tools';
import { createSplitQueue, startShortLeaderRelay } from '../../support/streams/imitateShortLeader';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { locatePageButton } from '../../support/vscode/pages/locatePageButton';

describe('A short replica, by clicks', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is shown in the Recovery view, and loses no message if the runbook is followed', async () => {
    const cluster = cleanUp(await InterestCluster.start(natsServerVersions.at(-1) ?? ''), (each) => each.stop());
    await cluster.createStreams(24);
    await cluster.startPublishers();
    const [stream = ''] = await cluster.makeReplicasShort();
    await cluster.stopClients();
    await cluster.moveLeadersTo('n1');
    await cluster.moveLeadersTo('n3', [stream]);
    const vscode = cleanUp(await openWithContexts(temp(), cluster.contexts), (each) => each.close());
    const expectInRunbook = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(480);
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Assess Recovery…');
    for (const view of ['Contexts', 'Backups']) await vscode.view(view).locator('.pane-header').click();
    await vscode.runContextMenuEntry('Recovery', /^prod/, 'Choose System Context…');
    await vscode.pickQuickPick('system');

    const row = new RegExp(`^${stream}short replica`);
    assert.match(await vscode.readRowTooltip('Recovery', row), /Replica n3 counts as current, but lacks at least/);
    await vscode.expandTreeRow('Recovery', row);
    await vscode.treeRow('Recovery', /^n3lacks messages/);
    await vscode.screenshot('short-replica');

    await vscode.clickRowButton('Recovery', row, 'Open Runbook');
    await expectInRunbook(new RegExp(`1\\. Move the leaders of ${stream} and its consumers away from n3`));
    await vscode.screenshot('short-replica-runbook');
    const consumers = cluster.listConsumers(stream).map((consumer) => `Consumer ${consumer} of ${stream}`);
    for (const group of [...consumers, stream]) {
      const button = locatePageButton(vscode, `Step Down Leader of ${group}…`);
      await button.click();
      await vscode.answerDialog('Step Down Leader');
      await button.waitFor({ state: 'detached' });
    }
    await expectInRunbook(/✓ 1\. No short replica leads/);

    await cluster.accounts.cluster.addServer('n4');
    await locatePageButton(vscode, 'Remove n3 from 24 Streams…').click();
    await vscode.waitForDialog(/Remove n3 from/);
    await vscode.screenshot('short-replica-removal');
    await vscode.answerDialog('Remove Peer…');
    await vscode.typeInput('n3');
    await vscode.waitForNotification(/n3 was removed/);
    await expectInRunbook(/fully replicated again/);
    await cluster.awaitReplicas(3);
    await cluster.moveLeadersTo('n4');
    assert.deepEqual(await cluster.countLostMessages(), {});
  });

  it('stops the deletion of the stream that it leads until the offered step-down has run', async () => {
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSplitQueue(url, 'JOBS');
    const relay = cleanUp(await startShortLeaderRelay(url), (each) => each.cut());
    const vscode = cleanUp(await openWithContexts(temp(), { prod: { url: relay.url } }), (each) => each.close());
    const deleteStream = async () => {
      await vscode.runContextMenuEntry('Contexts', /^JOBS/, 'Delete Stream…');
      await vscode.pickQuickPick('Back up first, then delete');
      await vscode.waitForInputPrompt(/Type JOBS/);
      await vscode.typeInput('JOBS');
    };
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Back Up Account');
    await vscode.waitForNotification(/The backup of stream JOBS may lack messages/);
    await vscode.screenshot('short-leader-backup');

    await vscode.expandTreeRow('Contexts', /^prod/);
    await deleteStream();
    const refusal = /A safety backup of stream JOBS would lack messages/;
    await vscode.waitForNotification(refusal);
    await vscode.screenshot('short-leader-deletion');
    await vscode.clickNotification(refusal, 'Step Down Leader of JOBS…');
    await vscode.answerDialog('Step Down Leader');
    await vscode.waitForNotification(/JOBS in prod/);
    await deleteStream();
    await vscode.waitForNotification(/Deleted stream JOBS/);
  });
});
