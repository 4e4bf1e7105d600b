import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StorageType } from 'nats';
import { commands } from 'vscode';
import type { BackupResult, RestoreResult, VerifyResult } from '../../src/extension/api';
import { inParallel } from '../../src/engine/util/async/inParallel';
import { Disposables } from '../../src/extension/services/disposables';
import type { Row } from '../../src/extension/views/row';
import { createBigStream } from '../support/streams/bigStream';
import { createTestBackupsTree } from '../support/vscode/trees/backupsTree';
import { createContextsTree } from '../support/vscode/trees/contextsTree';
import { writeContext } from '../support/vscode/hostContext';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { eventually } from '../support/eventually';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { assertNonBlocking } from '../support/vscode/threadLoad';
import { natsServerVersions } from '../support/servers/tools';
import { writeUnflushedSet } from '../support/disk/backupSetFixtures';

/** Maximum share of the process's CPU time that the extension host thread may use during a transfer. */
const maxCpuShare = 0.25;

const version = natsServerVersions.at(-1) ?? '';
/** Number of streams on the server: ten pages of a listing. Creating more would take the server too long. */
const liveStreamCount = 2500;
/**
 * Number of streams to back up and restore. It is large enough that planning the restore would block for a long time if
 * it did not yield.
 */
const restoredStreamCount = 600;
const allStreamNames = Array.from({ length: 10_000 }, (_, index) => `STREAM_${index}`);

// Stalls can exceed the limit during activation, and with 10,000 streams, because VS Code transfers a whole branch of a
// tree at once.
describe('the extension host thread', () => {
  let folder: string;
  let server: NatsServer;
  const owned = new Disposables();

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'thread-'));
    server = await startNatsServer({ version });
  });
  after(async () => {
    owned.dispose();
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('stays responsive while 200 MiB are backed up, verified and restored', async () => {
    await createBigStream(server.url, { name: 'BIG', megabytes: 200, mixed: true });
    writeContext('thread', { url: server.url });
    const directory = join(folder, 'backups');
    const backUpVerifyAndRestore = async () => {
      const options = { context: 'thread', data: true, directory };
      const backup = await commands.executeCommand<BackupResult>('jetstream.backupAccount', options);
      const source = backup.directory ?? '';
      const verified = await commands.executeCommand<VerifyResult>('jetstream.verifyBackup', { source });
      assert.deepEqual([backup.streams[0]?.outcome, verified.whole], ['backedUp', true]);
      await deleteStream(server.url, 'BIG');
      const back = await commands.executeCommand<RestoreResult>('jetstream.restoreStream', {
        context: 'thread',
        source,
      });
      assert.deepEqual([back.streams[0]?.outcome, back.streams[0]?.differences], ['restored', []]);
    };
    await assertNonBlocking('a transfer', backUpVerifyAndRestore, maxCpuShare);
    await deleteStream(server.url, 'BIG');
  });

  it(`stays responsive while ${restoredStreamCount} streams are backed up and restored`, async () => {
    const names = allStreamNames.slice(0, restoredStreamCount);
    await createStreams(server.url, names);
    writeContext('account', { url: server.url });
    const options = { context: 'account', data: true, directory: join(folder, 'account') };
    await assertNonBlocking('a transfer of many streams', async () => {
      const { directory } = await commands.executeCommand<BackupResult>('jetstream.backupAccount', options);
      await deleteStreams(server.url, names);
      const back = { context: 'account', source: directory };
      const { streams } = await commands.executeCommand<RestoreResult>('jetstream.restoreStream', back);
      assert.equal(streams.filter(({ outcome }) => outcome === 'restored').length, names.length);
    });
    await deleteStreams(server.url, names);
  });

  it(`stays responsive while ${liveStreamCount} streams are listed and rendered, with the first page shown immediately`, async () => {
    const names = allStreamNames.slice(0, liveStreamCount);
    await createStreams(server.url, names);
    writeContext('many', { url: server.url });
    const { tree, rows } = await assertNonBlocking('listing', async () => {
      const { tree } = createContextsTree(owned);
      const context = (await tree.getChildren()).find((each) => each.context === 'many');
      const [note, first, ...others] = await tree.getChildren(context);
      assert.equal(note?.item().label, 'Listing 2,500 streams…');
      assert.deepEqual([first?.stream, others.length], ['STREAM_0', 255]);
      let rows: Row[] = [];
      tree.onDidChangeTreeData((row) => row === context && tree.getChildren(row).then((rendered) => (rows = rendered)));
      await eventually(() => assert.equal(rows.length, 2 + names.length));
      assert.equal(rows[2], first);
      context?.clearChildren();
      assert.equal((await tree.getChildren(context)).length, rows.length, 'rows disappeared during a refresh');
      return { tree, rows };
    });
    const repeatedRows = Array.from({ length: 20 }, () => rows).flat();
    await assertNonBlocking('rendering', () => Promise.all(repeatedRows.map((row) => tree.getTreeItem(row))));
  });

  it('stays responsive while a backup of 10,000 streams is found, expanded and refreshed', async () => {
    const path = join(folder, 'large');
    await writeUnflushedSet(path, allStreamNames);
    const { tree, sets } = await createTestBackupsTree(owned, path);
    const rows = await assertNonBlocking('opening the set', async () => {
      sets.refresh();
      const set = (await tree.getChildren()).find((row) => row.path === path);
      assert.ok(set, 'the set is not listed');
      return await set.children();
    });
    assert.equal(rows.length, allStreamNames.length);
    await assertNonBlocking('refreshing the set', () => {
      sets.refresh();
      return tree.reload();
    });
  });
});

async function createStreams(url: string, names: readonly string[]): Promise<void> {
  await withClient(url, async (_, jsm) => {
    await inParallel(names, 100, (name) => jsm.streams.add({ name, subjects: [name], storage: StorageType.Memory }));
  });
}

async function deleteStreams(url: string, names: readonly string[]): Promise<void> {
  await withClient(url, async (_, jsm) => void (await inParallel(names, 100, (name) => jsm.streams.delete(name))));
}
