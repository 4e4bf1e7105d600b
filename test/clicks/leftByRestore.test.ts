import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type NatsConnection } from 'nats';
import { backupRequest, plainSettings, runBackup } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { startCluster, type Cluster } from '../support/servers/cluster';
import { untilLedWithoutOne } from '../support/servers/ledWithoutOne';
import { restorePart, takeSnapshot } from '../support/servers/rawArchive';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import type { VscodePage } from '../support/vscode/vscodePage';

const version = natsServerVersions.at(-1) ?? '';

describe('what a failed restore left, by clicks', () => {
  let folder: string;
  let cluster: Cluster;
  let vscode: VscodePage;
  let restoring: NatsConnection;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clicks-'));
    cluster = await startCluster({ version });
    restoring = await connect({ servers: cluster.url });
    const sets = join(folder, 'workspace', 'jetstream-backups');
    await withClient(cluster.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: 3 });
      await jsm.streams.add({ name: 'SAVED', subjects: ['saved'] });
      for (let id = 0; id < 60; id += 1) await eventually(() => nc.jetstream().publish('saved', randomBytes(50_000)));
      await runBackup(backupRequest(plainSettings(cluster.url, 'shop'), sets, { streams: ['SAVED'] }));
      const archive = await takeSnapshot(nc, 'SAVED');
      await jsm.streams.delete('SAVED');
      const half = archive.bytes.length / 2;
      await restorePart(restoring, archive, { name: 'SAVED' }, half);
      await restorePart(restoring, archive, { name: 'NAME', subjects: ['name'] }, 1000);
      await restorePart(restoring, archive, { name: 'EMPTY', subjects: ['empty'], num_replicas: 3 }, 1000);
    });
    const url = cluster.servers.map((server) => server.url).join(',');
    vscode = await openWithContexts(folder, { shop: { url } }, { theme: 'dark' });
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(640);
  });
  after(async () => {
    await vscode?.close();
    await restoring?.close();
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('is explained in both trees, and deleted once its name is typed', async () => {
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.expandTreeRow('Contexts', /^NAME/);
    await vscode.treeRow('Contexts', /^The name is taken, and nothing is there: a restore of it failed, or goes on/);
    await vscode.expandTreeRow('Contexts', /^SAVED/);
    await vscode.treeRow('Contexts', /^\d+ messages, and it takes no others/);
    await vscode.screenshotInBothThemes('left-by-restore-contexts');

    await untilLedWithoutOne(restoring, 'EMPTY');
    await vscode.contextMenu('Contexts', /^shop/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^shop3 perhaps left by a failed restore · 1 healthy/);
    await vscode.screenshotInBothThemes('left-by-restore-recovery');

    await vscode.runCommand('JetStream: Clean Up Failed Restore…');
    await vscode.pickMany(['EMPTY', 'NAME']);
    await vscode.inputPrompt(/^EMPTY is empty, and n\d never got its replica\. Type its name to delete it/);
    await vscode.screenshot('left-by-restore-clean-up');
    await vscode.typeInput('EMPTY');
    await vscode.inputPrompt(/^The name NAME is taken/);
    await vscode.typeInput('NAME');
    await vscode.notification(/Deleted what a failed restore left of EMPTY.*left of NAME\. The name is free/);
    await vscode.treeRow('Recovery', /^shop1 perhaps left by a failed restore · 1 healthy/);
  });

  it('is replaced where there is a backup', async () => {
    await vscode.rowButton('Recovery', /^SAVED/, 'Restore Streams…');
    await vscode.pickQuickPick('Give it up, and restore the backup…');
    await vscode.dialog(/Restore SAVED into shop\?/);
    await vscode.screenshot('left-by-restore-restore');
    await vscode.answerDialog('Restore');
    await vscode.typeInput('SAVED');
    await vscode.notification(/Restored SAVED into shop: 60 messages/);
    assert.deepEqual(await withClient(cluster.url, (_, jsm) => jsm.streams.names().next()), ['ORDERS', 'SAVED']);
  });
});
