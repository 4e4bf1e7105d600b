import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commands, extensions } from 'vscode';
import { writeManifest } from '../../src/engine/backupSet/manifest/manifestFile';
import type { BackupResult, RestoreResult } from '../../src/extension/api';
import { BackupSets } from '../../src/extension/services/backups/backupSets';
import { OpenedFolders } from '../../src/extension/services/backups/openedFolders';
import { Disposables } from '../../src/extension/services/disposables';
import { RefreshRequests } from '../../src/extension/services/refreshRequests';
import { Settings } from '../../src/extension/services/settings';
import { createBackupsTree } from '../../src/extension/views/backups/backupsView';
import { createContextsTree } from '../support/vscode/contextsTree';
import { newMemento } from '../support/vscode/extensionState';
import { writeContext } from '../support/vscode/hostContext';
import { printMarked } from '../support/vscode/printMarked';
import { measureThread } from '../support/vscode/threadLoad';
import { content } from '../unit/backupSet/sampleSet';

const setsInFolder = 1000;

/** One thing that was measured in VS Code's extension host. */
export interface InVscode {
  what: string;
  seconds: number;
  /** Milliseconds during which nothing else on VS Code's thread had its turn. */
  longestBlock: number;
  /** Bytes of the extension host's process afterwards, with VS Code's own. */
  memory: number;
}

/**
 * What `npm run bench` has VS Code run: activation, a large account and a folder of many backups. The account is
 * that of the server at `JETSTREAM_BENCH_URL`, and is restored into the empty one at `JETSTREAM_BENCH_OTHER`; the figures go to the file
 * that `JETSTREAM_BENCH_RESULT` names.
 */
export async function run(): Promise<void> {
  const {
    JETSTREAM_BENCH_URL: url = '',
    JETSTREAM_BENCH_OTHER: other = '',
    JETSTREAM_BENCH_RESULT: file = '',
  } = process.env;
  const measured: InVscode[] = [];
  const measure = async <T>(what: string, body: () => Promise<T>): Promise<T> => {
    const begin = performance.now();
    const { result, longestBlock } = await measureThread(body);
    const seconds = (performance.now() - begin) / 1000;
    measured.push({ what, seconds, longestBlock, memory: process.memoryUsage.rss() });
    writeFileSync(file, JSON.stringify(measured));
    return result;
  };
  const folder = mkdtempSync(join(tmpdir(), 'bench-'));
  const owned = new Disposables();
  try {
    const extension = extensions.getExtension('jetstream-backup.jetstream-backup');
    assert.ok(extension?.isActive === false, 'the extension is active although nobody needed it');
    await measure('activation', async () => void (await extension.activate()));

    // These rows are made by the tests' own modules, whose client library is many files where the bundle has one.
    await import('../../src/engine/nats/connection/dial.js');
    writeContext('bench', { url });
    const { tree } = createContextsTree(owned);
    const context = (await tree.getChildren()).find((row) => row.context === 'bench');
    const rows = await measure('first rows of the account', () => tree.getChildren(context));
    await measure('drawing them', () => Promise.all(rows.map((row) => tree.getTreeItem(row))));

    const many = join(folder, 'many');
    for (let id = 0; id < setsInFolder; id += 1) {
      const set = join(many, 'bench', new Date(id * 3_600_000).toISOString().slice(0, 19).replaceAll(':', '-') + 'Z');
      mkdirSync(set, { recursive: true });
      await writeManifest(set, { ...content(['ORDERS']), files: [] });
    }
    const opened = owned.add(new OpenedFolders(newMemento()));
    await opened.add(many);
    const sets = owned.add(new BackupSets(new Settings(), opened, owned.add(new RefreshRequests())));
    const backups = owned.add(createBackupsTree(sets));
    await measure(`a folder of ${setsInFolder} backups`, async () => {
      const found = (await backups.getChildren()).find((row) => row.path === many);
      assert.equal((await backups.getChildren(found)).length, setsInFolder);
    });

    const options = { context: 'bench', data: true, directory: join(folder, 'account') };
    const made = await measure(
      'backup of the account',
      async () => await commands.executeCommand<BackupResult>('jetstream.backupAccount', options),
    );
    assert.equal(made.streams.length, rows.filter(({ stream }) => stream !== undefined).length);
    await measure('its comparison with live', async () => {
      await commands.executeCommand('jetstream.compareWithLive', { context: 'bench', source: made.directory });
    });
    writeContext('other', { url: other });
    const back = { context: 'other', source: made.directory };
    const result = await measure(
      'its restore',
      async () => await commands.executeCommand<RestoreResult>('jetstream.restoreStream', back),
    );
    assert.ok(result.streams.every(({ outcome }) => outcome === 'restored'));
  } catch (error) {
    printMarked(error);
    throw error;
  } finally {
    owned.dispose();
    rmSync(folder, { recursive: true, force: true });
  }
}
