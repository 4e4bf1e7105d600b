import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
  range,
} from '../../support/streams/consumerClients';
import { loseMessageFiles } from '../../support/streams/loseMessageFiles';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('A consumer that is ahead of its stream, by clicks', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is moved back from its row in the Recovery view', async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions[0] ?? '' }), (each) => each.stop());
    const { url } = server;
    await createNumberedStream(url, 'JOBS', 100, { retention: 'workqueue' });
    await createConsumer(url, 'JOBS', 'worker');
    await consume(url, 'JOBS', 'worker', 100);
    cleanUp(await loseMessageFiles(server, 'JOBS'), (each) => each.stop());
    await publishNumbered(url, 'JOBS', 30);
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.runCommand('NATS JetStream: Back Up Account');
    await vscode.waitForNotification(/Consumer worker of JOBS skips new messages/);

    await vscode.runCommand('NATS JetStream: Assess Recovery');
    await vscode.expandTreeRow('Recovery', /^JOBS.*consumer skips/);
    assert.match(await vscode.readRowTooltip('Recovery', /^worker/), /Skips up to sequence: 100/);
    await vscode.runContextMenuEntry('Recovery', /^workerskips messages/, 'Restore Consumer…');
    await vscode.quickPickRow('First message').waitFor();
    await vscode.screenshot('consumer-ahead');
    await vscode.pickQuickPick('First message');
    await vscode.waitForDialog(/worker: moves from sequence 101 to 1\./);
    await vscode.screenshot('consumer-ahead-plan');
    await vscode.answerDialog('Restore');
    await vscode.waitForTreeRowRemoval('Recovery', /consumer skips/);
    assert.deepEqual(await consume(url, 'JOBS', 'worker', 30), range(1, 30));
  });
});
