import assert from 'node:assert/strict';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { startNatsServer } from '../support/servers/natsServer';
import { newestVersion } from '../support/servers/tools';
import { createNumberedStream, publishNumbered } from '../support/streams/consumerClients';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('An event store in the workbench', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is warned about in a review, and can append after a rollback that reuses sequences', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    await createNumberedStream(url, 'ORDERS', 20);
    await runBackup(backupRequest(plainSettings(url, 'shop'), temp('workspace', 'jetstream-backups')));
    await publishNumbered(url, 'ORDERS', 10);
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    await vscode.review.choose('ORDERS', 'Replace');
    await vscode.review.waitFor(/would block an event store.*next sequence "backup" in the details/s);
    await vscode.screenshot('event-store-review');

    await vscode.runCommand('NATS JetStream: Roll Back Stream…');
    await vscode.waitForInputPrompt(/Drop all messages after/);
    await vscode.typeInput('25');
    await vscode.waitForDialog(/would block an event store/);
    await vscode.screenshot('event-store-rollback');
    await vscode.answerDialog('Use Next Sequence "backup"…');
    await vscode.waitForDialog(/uses sequences 26 to 30 again/);
    await vscode.screenshot('event-store-reuse');
    await vscode.answerDialog('Roll Back');
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Rolled back ORDERS/);

    const { seq } = await withClient(url, (nc) =>
      nc.jetstream().publish('ORDERS.new', '', { expect: { lastSequence: 25 } }),
    );
    assert.equal(seq, 26);
  });
});
