import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer } from '../../support/servers/natsServer';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { newestV1Version } from '../../support/servers/tools';
import { createNumberedStream, publishNumbered } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { locatePageButton } from '../../support/vscode/pages/locatePageButton';

describe('A stream that the server skipped at startup', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is opened from the Recovery view after a restore has loaded its files', async () => {
    const first = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    await createNumberedStream(first.url, 'ORDERS', 20);
    await runBackup(backupRequest(plainSettings(first.url, 'shop'), temp('workspace', 'jetstream-backups')));
    await publishNumbered(first.url, 'ORDERS', 30);
    await first.end();
    writeFileSync(join(streamFolderOf(first.storeDirectory, 'ORDERS'), 'meta.sum'), 'wrong');
    const { url } = cleanUp(await first.restart(), (each) => each.stop());

    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/has the 50 messages.*rejects publishers/);
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    const row = await vscode.treeRow('Recovery', /^Apply Settings of ORDERS…/);
    await vscode.screenshot('skipped-stream');
    await row.click();
    await vscode.pickNewestBackup();
    await vscode.review.press('Preview Changes');
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.answerDialog('Apply');
    await vscode.waitForTreeRowRemoval('Recovery', /^Apply Settings of ORDERS…/);
    await publishNumbered(url, 'ORDERS', 1);
    assert.equal((await withClient(url, (_, jsm) => jsm.streams.info('ORDERS'))).state.messages, 51);
  });
});
