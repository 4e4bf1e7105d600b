import assert from 'node:assert/strict';
import { join } from 'node:path';
import { InterestCluster } from '../../support/application/interestCluster';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { LostServerSite } from '../../support/incidents/lostServerSite';
import { natsServerVersions } from '../../support/servers/tools';
import { consume, readConsumer } from '../../support/streams/consumerClients';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { locatePageButton } from '../../support/vscode/pages/locatePageButton';

const limit = 10 * 1024 * 1024;

describe('A consumer whose only replica is lost, by clicks', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const tool = useTool();

  it('stays in the runbook from before the removal until it is restored or dismissed', async () => {
    const starting = InterestCluster.start(natsServerVersions.at(-1) ?? '', 3, { maxFile: limit });
    const cluster = cleanUp(await starting, (each) => each.stop());
    const site = new LostServerSite(cluster, tool);
    await cluster.accounts.createStream('LOG', ['n1', 'n2', 'n3']);
    await site.createConsumerOn('n3', 'LOG', 'billing');
    await site.createConsumerOn('n3', 'LOG', 'audit');
    for (const name of ['billing', 'audit']) await consume(cluster.url, 'LOG', name, 5);
    await site.fill('LOG', 0.8 * limit);
    await cluster.accounts.cluster.addServer('n4');
    const vscode = cleanUp(await openWithContexts(tool.folder(), cluster.contexts), (each) => each.close());
    const expectInRunbook = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
    await tool.run(
      0,
      'backup',
      '--server',
      cluster.url,
      '--name',
      'prod',
      '--directory',
      join(tool.folder(), 'workspace', 'jetstream-backups'),
    );
    await cluster.server('n3').end();
    // An editor renders only its visible lines.
    await vscode.page.setViewportSize({ width: 1280, height: 1400 });
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Assess Recovery…');
    // Only a system context reliably shows the spare server.
    await vscode.runContextMenuEntry('Recovery', /^prod/, 'Choose System Context…');
    await vscode.pickQuickPick('system');
    await vscode.treeRow('Recovery', /^LOG/);
    await vscode.screenshot('lost-consumer-map');
    await vscode.clickRowButton('Recovery', /^prod/, 'Open Runbook');
    await expectInRunbook(
      /raise the account's limit[^]*Stop the applications of consumers LOG > audit and LOG > billing/,
    );
    await vscode.screenshot('lost-consumer-runbook');

    await site.setLimit(2 * limit);
    await expectInRunbook(/✓ \d\. The account's limit leaves room/);
    await locatePageButton(vscode, 'Remove n3 from LOG…').click();
    await vscode.waitForDialog(/Stop the applications of consumers LOG > audit and LOG > billing/);
    await vscode.screenshot('lost-consumer-removal');
    await vscode.answerDialog('Remove Peer…');
    await vscode.typeInput('n3');
    await vscode.waitForDialog(
      /Restore 2 consumers of LOG[^]*audit: moves from sequence 1 to 6[^]*billing: moves from sequence 1 to 6/,
    );
    await vscode.screenshot('lost-consumer-offer');
    await vscode.answerDialog('Cancel');
    await vscode.waitForNotification(/position of consumers LOG > audit and LOG > billing still needs to be restored/);
    const step = await eventually(
      async () => /[\d.]+ Restore the position/.exec(await vscode.editorText())?.[0] ?? assert.fail(),
    );

    await vscode.shutDown();
    await vscode.open();
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^LOGpositions to restore/);
    await vscode.clickRowButton('Recovery', /^prod/, 'Open Runbook');
    for (const text of [new RegExp(step), /✓ \d\. LOG is fully replicated/, /audit is at sequence 1/])
      await expectInRunbook(text);
    await vscode.screenshot('lost-consumer-removed');
    await locatePageButton(vscode, 'Restore Consumer billing of LOG…').click();
    await vscode.answerDialog('Restore');
    await vscode.waitForNotification(/billing continues at sequence 6/);
    assert.equal((await readConsumer(cluster.url, 'LOG', 'billing')).ack_floor.stream_seq, 5);

    await expectInRunbook(/Done: LOG > billing/);
    await locatePageButton(vscode, 'Keep Current Positions…').click();
    await vscode.waitForDialog(/Keep the current position of consumer LOG > audit\?/);
    await vscode.screenshot('lost-consumer-dismissal');
    await vscode.answerDialog('Keep Current Positions');
    await expectInRunbook(/✓ [\d.]+ No position of LOG > audit and LOG > billing is left to restore/);
  });
});
