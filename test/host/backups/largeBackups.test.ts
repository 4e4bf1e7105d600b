import assert from 'node:assert/strict';
import fs from 'node:fs';
import { basename, join } from 'node:path';
import { mock } from 'node:test';
import { Disposables } from '../../../src/extension/services/disposables';
import type { Row } from '../../../src/extension/views/row';
import { writeUnflushedSet } from '../../support/disk/backupSetFixtures';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { createTestBackupsTree } from '../../support/vscode/trees/backupsTree';
import { setUserSetting } from '../../support/vscode/remoteLocation';
import { tooltipOf } from '../../support/vscode/trees/rowText';

const streams = Array.from({ length: 1200 }, (_, index) => `S${index}`);

describe('the Backups view with many streams or sets', () => {
  const temp = useTempDir();
  let disposables: Disposables;
  beforeEach(() => (disposables = new Disposables()));
  afterEach(async () => {
    await setUserSetting('showBackupFiles', undefined);
    disposables.dispose();
    mock.restoreAll();
  });

  /** Returns a function that lists the files in the temporary folder that have been opened since this call. */
  function recordOpenedFiles(): () => string[] {
    const spies = [
      mock.method(fs.promises, 'open'),
      mock.method(fs.promises, 'readFile'),
      mock.method(fs, 'createReadStream'),
    ];
    const paths = () => spies.flatMap((spy) => spy.mock.calls.map((call) => call.arguments[0] as string));
    return () => [...new Set(paths())].filter((path) => typeof path === 'string' && path.startsWith(temp()));
  }

  async function showLargeSet() {
    const path = temp('large');
    await writeUnflushedSet(path, streams);
    const { tree } = await createTestBackupsTree(disposables, path);
    const findSet = async () => (await tree.getChildren()).find((row) => row.path === path) ?? assert.fail('no set');
    return { path, tree, findSet };
  }

  const accessibleLabelOf = (row: Row | undefined) => row?.item().accessibilityInformation?.label ?? '';

  it('reads only the manifest to list the streams of a large set', async () => {
    const { path, findSet } = await showLargeSet();
    const opened = recordOpenedFiles();
    const rows = await (await findSet()).children();
    assert.deepEqual([rows.length, accessibleLabelOf(rows[7])], [streams.length, 'S7, verified, 3 messages']);
    assert.deepEqual(opened(), [join(path, 'manifest.json')]);
    await rows[7]?.children();
    assert.deepEqual(opened().slice(1), [join(path, 'data', 'S7', 'backup.json')]);
  });

  it("shows the first page of a large set's streams while the rest are loading", async () => {
    const { tree, findSet } = await showLargeSet();
    const set = await findSet();
    const redrawn = new Promise((resolve) => disposables.add(tree.onDidChangeTreeData(resolve)));
    const first = await tree.getChildren(set);
    assert.deepEqual([first.length, first.at(-1)?.item().label], [257, 'Loading 944 more…']);
    await Promise.all(first.map((row) => tree.getTreeItem(row)));
    await redrawn;
    assert.equal((await tree.getChildren(set)).length, streams.length);
  });

  it('marks a stream of a large set as damaged if its archive is truncated', async () => {
    const { path, findSet } = await showLargeSet();
    fs.truncateSync(join(path, 'data', 'S7', 'stream.tar.s2'), 5);
    await eventually(async () =>
      assert.match(accessibleLabelOf((await (await findSet()).children())[7]), /^S7, damaged/),
    );
  });

  it('reports an altered backup.json in a large set when its stream is expanded', async () => {
    await setUserSetting('showBackupFiles', true);
    const { path, findSet } = await showLargeSet();
    const file = join(path, 'data', 'S7', 'backup.json');
    const { mtime } = fs.statSync(file);
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace('3', '4'));
    fs.utimesSync(file, mtime, mtime);
    const [problem] = (await (await (await findSet()).children())[7]?.children()) ?? [];
    assert.match(tooltipOf(problem ?? assert.fail('no row')), /SHA-256 differs/);
  });

  it('lists 1,000 backup sets without reading any archive', async () => {
    const paths = Array.from({ length: 1000 }, (_, index) => temp('location', 'local', `set-${index}`));
    for (const path of paths) await writeUnflushedSet(path, ['ORDERS']);
    // Add an unexpected file to each set. The background check reports these files, which shows that it has checked
    // every set.
    for (const path of paths) fs.writeFileSync(join(path, 'notes.txt'), '');
    const opened = recordOpenedFiles();
    const { tree, sets } = await createTestBackupsTree(disposables, temp('location'));
    const folder = (await tree.getChildren()).find((row) => row.path === temp('location'));
    const [group] = (await folder?.children()) ?? [];
    assert.equal((await group?.children())?.length, paths.length);
    await eventually(async () => assert.ok((await sets.list(temp('location'))).every(({ added }) => added === 1)));
    const names = new Set(opened().map((path) => basename(path)));
    assert.deepEqual([names.has('manifest.json'), names.has('stream.tar.s2')], [true, false]);
  });
});
