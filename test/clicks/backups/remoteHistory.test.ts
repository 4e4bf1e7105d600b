import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { useCleanUp } from '../../support/disk/cleanUp';
import { runtime } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';
import { HistoryPage } from '../../support/vscode/pages/historyPage';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('the backup history of a bucket', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const s3 = useS3Server();
  const tool = useTool();

  it("shows encrypted sets without a key, the tool's failed run, and an unreachable bucket as an error", async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(server.url);
    const url = await s3.newLocation();
    const { recipient } = await generateKey(runtime.threads);
    writeContextFiles(tool.folder(), { shop: { url: server.url } });
    Object.assign(tool.env, s3.env);
    const options = ['--context', 'shop', '--directory', url, '--s3-endpoint', s3.endpoint];
    await tool.run(0, 'backup', ...options, '--recipient', recipient);
    const relay = cleanUp(await startRelay({ target: new URL(s3.endpoint).host }), (each) => each.cut());

    const vscode = cleanUp(await openWithContexts(tool.folder('new-computer'), {}), (each) => each.close());
    const history = new HistoryPage(vscode.page);
    const answer = async (prompt: RegExp, text: string) => {
      await vscode.waitForInputPrompt(prompt);
      await vscode.typeInput(text);
    };
    await vscode.openContainer('JetStream');
    await vscode.runCommand('NATS JetStream: Add Backup Location…');
    await vscode.pickQuickPick('Bucket…');
    await answer(/Address of the bucket/, url);
    await answer(/URL of the S3-compatible service/, `http://${new URL(relay.url).host}`);
    await vscode.pickQuickPick('Access keys');
    await answer(/Access key ID/, s3.credentials.accessKeyId);
    await answer(/Secret access key/, s3.credentials.secretAccessKey);
    await vscode.waitForNotification(/Connected to s3:/);

    await vscode.runCommand('NATS JetStream: Show Backup History');
    await history.waitForHeadline(/^The last backup succeeded[^,]*$/);
    await history.waitForDetails(/encrypted · in a bucket/);

    await tool.run(1, 'backup', ...options, '--recipient', recipient, '--stream', 'ABSENT*');
    await history.press('Refresh');
    await history.waitForHeadline(/^The last backup failed/);
    await vscode.screenshot('history-bucket');

    await relay.cut();
    await history.press('Refresh');
    await history.waitForHeadline(/is unknown, because a backup location has not been read/);
    await history.frame.getByText(`Could not read ${url}.`).waitFor();
    await vscode.screenshot('history-unreachable');
  });
});
