import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commands, extensions, TreeItem, window, workspace } from 'vscode';
import type { BackupResult, RestoreResult, VerifyResult } from '../../src/extension/api';
import { viewIds } from '../../src/extension/ids';
import type { DriftTracker } from '../../src/extension/services/configuration/drift';
import { Disposables } from '../../src/extension/services/disposables';
import { createRowView } from '../../src/extension/views/rowTree';
import { eventually } from '../support/eventually';
import { deleteStream } from '../support/streams/sampleStreams';
import { createTestBackupsTree } from '../support/vscode/trees/backupsTree';
import { createContextsTree } from '../support/vscode/trees/contextsTree';
import { writeContext } from '../support/vscode/hostContext';
import { printTestOutput } from '../support/vscode/printTestOutput';
import { MeasurementRecorder, waitUntilIdle } from './measurementRecorder';

const setsInFolder = 1000;

/**
 * Runs the VS Code part of `npm run bench`. The server at `JETSTREAM_BENCH_URL` has a large account. The server at
 * `JETSTREAM_BENCH_OTHER` has one large stream, which is later replaced by a restore of that account. The results are
 * written to the file at `JETSTREAM_BENCH_RESULT`.
 */
export async function run(): Promise<void> {
  const {
    JETSTREAM_BENCH_URL: url = '',
    JETSTREAM_BENCH_OTHER: other = '',
    JETSTREAM_BENCH_RESULT: file = '',
  } = process.env;
  const steps = new MeasurementRecorder(file);
  const folder = mkdtempSync(join(tmpdir(), 'bench-'));
  const disposables = new Disposables();
  try {
    writeContext('bench', { url });
    writeContext('other', { url: other });
    const extension = extensions.getExtension('jetstream-backup.jetstream-backup');
    assert.ok(extension?.isActive === false, 'the extension was activated before it was needed');
    await extensions.getExtension('vscode.emmet')?.activate();
    await waitUntilIdle();
    await steps.measure('before activation', () => Promise.resolve());
    await steps.measure('activation', () => extension.activate());
    await measureBigStream(steps, other, join(folder, 'big'));
    await measureManySets(steps, folder);
    const drift = await measureAccountListing(steps, disposables);
    await measureAccountCopy(steps, drift, join(folder, 'account'));
    await measureLargeSet(steps, join(folder, 'account'));
    await measureBaselineTree(steps, disposables);
  } catch (error) {
    printTestOutput(error);
    throw error;
  } finally {
    disposables.dispose();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measureBigStream(steps: MeasurementRecorder, url: string, directory: string): Promise<void> {
  const { directory: source, streams } = await steps.measure('big stream: backup', () => backUp('other', directory));
  const verify = () => commands.executeCommand<VerifyResult>('jetstream.verifyBackup', { source });
  assert.ok((await steps.measure('big stream: verify', verify)).whole);
  const name = streams[0]?.name ?? '';
  await deleteStream(url, name);
  await steps.measure('big stream: restore', () => restore(source));
  await deleteStream(url, name);
}

async function measureManySets(steps: MeasurementRecorder, folder: string): Promise<void> {
  const options = { context: 'bench', streams: ['STREAM_0'], directory: join(folder, 'one') };
  const { directory: set = '' } = await commands.executeCommand<BackupResult>('jetstream.backupStream', options);
  const manySetsFolder = join(folder, 'many');
  for (let id = 0; id < setsInFolder; id += 1) {
    cpSync(set, join(manySetsFolder, 'bench', `set-${id}`), { recursive: true, preserveTimestamps: true });
  }
  const disposables = new Disposables();
  const { sets, tree } = await createTestBackupsTree(disposables, manySetsFolder);
  await steps.measure(`folder of ${setsInFolder} backups`, async () => {
    const [group] = await tree.getChildren((await tree.getChildren()).find((row) => row.path === manySetsFolder));
    const rows = await tree.getChildren(group);
    assert.equal((await Promise.all(rows.map((row) => tree.getTreeItem(row)))).length, setsInFolder);
  });
  assert.ok((await sets.list(manySetsFolder)).every(({ condition }) => condition.state !== 'damaged'));
  disposables.dispose();
}

/**
 * Measures opening and refreshing a large backup set. Every change on disk refreshes the view, including all expanded
 * rows.
 */
async function measureLargeSet(steps: MeasurementRecorder, folder: string): Promise<void> {
  const disposables = new Disposables();
  const { sets, tree } = await createTestBackupsTree(disposables, folder);
  const [group] = await tree.getChildren((await tree.getChildren()).find((row) => row.path === folder));
  const [set] = await tree.getChildren(group);
  assert.ok(set);
  await waitUntilIdle();
  await steps.measure('its backup: opened', () => tree.getChildren(set));
  await steps.measure('its backup: renewed', () => {
    sets.refresh();
    return tree.reload();
  });
  disposables.dispose();
}

/**
 * Measures listing the account in a real tree view, which stays open. Creates a separate tree instance, because
 * detecting when VS Code has received the rows requires access to them.
 */
async function measureAccountListing(steps: MeasurementRecorder, disposables: Disposables): Promise<DriftTracker> {
  const { tree, drift } = createContextsTree(disposables);
  const view = disposables.add(createRowView(viewIds.contexts, tree));
  const context = (await tree.getChildren()).find((row) => row.context === 'bench');
  assert.ok(context);
  // Preload the client library. Test code loads it as many files, whereas the bundle has only one.
  await import('../../src/engine/nats/connection/dial.js');
  await view.reveal(context);
  await waitUntilIdle();
  await steps.measure('account: first rows', () => view.reveal(context, { expand: true }));
  context.clearChildren();
  await steps.measure('account: all rows, again', async () => {
    tree.redraw(context);
    await view.reveal((await tree.getChildren(context)).at(-1) ?? context);
  });
  return drift;
}

async function measureAccountCopy(steps: MeasurementRecorder, drift: DriftTracker, directory: string): Promise<void> {
  const { directory: source = '' } = await steps.measure('account: backup', () => backUp('bench', directory));
  const compare = () => commands.executeCommand('jetstream.compareWithLive', { context: 'bench', source });
  await steps.measure('account: comparison', compare);
  const files = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups', 'bench', 'config');
  drift.setVisible(false);
  cpSync(join(source, 'config'), files, { recursive: true });
  await waitUntilIdle();
  await steps.measure('account: drift', () => {
    drift.setVisible(true);
    return eventually(() => assert.ok(drift.reportOf('bench')));
  });
  await steps.measure('account: restore', () => restore(source));
}

/** Measures VS Code's own overhead for a tree with many rows. */
async function measureBaselineTree(steps: MeasurementRecorder, disposables: Disposables): Promise<void> {
  const names = Array.from({ length: 10_000 }, (_, index) => `STREAM_${index}`);
  const treeDataProvider = {
    getChildren: () => names,
    getTreeItem: (name: string) => new TreeItem(name),
    getParent: () => undefined,
  };
  await steps.measure('10000 bare labels', () =>
    disposables.add(window.createTreeView(viewIds.recovery, { treeDataProvider })).reveal('STREAM_0'),
  );
}

async function backUp(context: string, directory: string): Promise<BackupResult> {
  const result = await commands.executeCommand<BackupResult>('jetstream.backupAccount', {
    context,
    data: true,
    directory,
  });
  assert.ok(result.streams.every(({ outcome }) => outcome === 'backedUp'));
  return result;
}

async function restore(source: string | undefined): Promise<void> {
  const { streams } = await commands.executeCommand<RestoreResult>('jetstream.restoreStream', {
    context: 'other',
    source,
  });
  assert.ok(streams.every(({ outcome }) => outcome === 'restored'));
}
