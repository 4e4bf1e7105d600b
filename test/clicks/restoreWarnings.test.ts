import assert from 'node:assert/strict';
import { AckPolicy, type KV } from 'nats';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { backUpForReplace } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { runNatsCliOrThrow } from '../support/servers/natsCli';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createNumberedStream } from '../support/streams/consumerClients';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { writeContextFiles } from '../support/vscode/contextFiles';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('Warnings before a restore in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('cover an unrelated stream, a deleted key that stays readable, and followers in other domains', async () => {
    const version = natsServerVersions.at(-1) ?? '';
    const { url } = cleanUp(await startNatsServer({ version, domain: 'edge' }), (each) => each.stop());
    const withBucket = <T>(body: (kv: KV) => Promise<T>) =>
      withClient(url, async (nc) => await body(await nc.jetstream().views.kv('TOKENS')));
    await createNumberedStream(url, 'ORDERS', 64);
    await withBucket((kv) => kv.put('revoked', 'token'));
    const earlier = await Promise.all(['ORDERS', 'KV_TOKENS'].map((name) => backUpForReplace(url, name, temp(name))));
    await deleteStream(url, 'ORDERS');
    await createNumberedStream(url, 'ORDERS', 100);
    await withBucket((kv) => Promise.all([kv.delete('revoked'), kv.put('lost', 'token')]));
    await runBackup(backupRequest(plainSettings(url, 'shop'), temp('workspace', 'jetstream-backups')));
    for (const plan of earlier) await (await plan({ nextSequence: 'backup' })).run();

    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    const { review } = vscode;
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    await vscode.pickNewestBackup();
    await review.choose('ORDERS', 'Replace');
    await review.choose('KV_TOKENS', 'Merge');
    await review.waitFor(/"revoked" is deleted in the backup.*Up to 64.*in other domains/s);
    await vscode.screenshot('restore-lost-deletion');
    await review.row('KV_TOKENS').getByText('Copy Delete Commands').click();
    const command = 'kv del --force TOKENS revoked --context shop';
    await eventually(async () => assert.equal(await vscode.readClipboard(), `nats ${command}`));
    await review.choose('ORDERS', 'Skip');
    await review.press('Merge');
    await vscode.waitForNotification(/"revoked" is deleted in the backup/);
    await vscode.screenshot('restore-lost-deletion-result');
    writeContextFiles(temp('cli'), { shop: { url } });
    await runNatsCliOrThrow(command.split(' '), { configHome: temp('cli') });
    assert.equal((await withBucket((kv) => kv.get('revoked')))?.operation, 'DEL');
  });

  it('offer to keep the push consumer of a renamed copy active, and prompt twice before deleting a stream that may not be lost', async () => {
    const version = natsServerVersions.at(-1) ?? '';
    const cluster = await startCluster({ version, name: 'east', config: (server) => `server_tags: [${server}]` });
    const { url } = cleanUp(cluster, (each) => each.stop());
    await withClient(url, async (nc, jsm) => {
      const config = { name: 'JOBS', subjects: ['jobs'] };
      await jsm.streams.add({ ...config, placement: { cluster: 'east', tags: ['n3'] } });
      const noPlacement: object = { placement: undefined };
      await jsm.streams.update('JOBS', { ...config, ...noPlacement });
      await jsm.consumers.add('JOBS', { durable_name: 'WORKER', deliver_subject: 'work', ack_policy: AckPolicy.All });
      await eventually(() => nc.jetstream().publish('jobs', 'job', { msgID: '1' }));
    });
    await runBackup(backupRequest(plainSettings(url, 'shop'), temp('workspace', 'jetstream-backups')));
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    const beginRestore = async () => {
      await vscode.runCommand('NATS JetStream: Restore Streams…');
      await vscode.pickNewestBackup();
    };

    await beginRestore();
    const { review } = vscode;
    await review.choose('JOBS', 'Restore under a new name');
    await review.field('JOBS', 'Name').fill('COPY');
    await review.waitFor(/COPY is restored as an inactive stream/);
    await vscode.screenshot('restore-inactive-copy');
    await review.field('JOBS', 'Outputs').selectOption('Keep outputs active');
    await review.waitFor(/WORKER of COPY still delivers to work/);
    await vscode.screenshot('restore-active-copy');
    await review.close();

    cluster.servers[2]?.signal('SIGKILL');
    await eventually(() =>
      withClient(url, async (nc) => (await nc.jetstreamManager({ timeout: 2000 })).getAccountInfo()),
    );
    await beginRestore();
    await review.replace(
      'JOBS',
      'Replace without a backup',
      /This deletes JOBS on the server\. No backup will be taken/,
    );
    await vscode.waitForDialog(/Delete JOBS in shop without a backup/);
    await vscode.screenshot('restore-assume-lost');
    await vscode.answerDialog('Cancel');
    assert.deepEqual(await withClient(url, (_, jsm) => jsm.streams.names().next()), ['JOBS']);
  });
});
