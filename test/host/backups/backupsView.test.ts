import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { TreeItemCollapsibleState, workspace, type MarkdownString } from 'vscode';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { GapLog } from '../../../src/engine/catalog/logs/gapLog';
import { BackupSets } from '../../../src/extension/services/backups/backupSets';
import { OpenedFolders } from '../../../src/extension/services/backups/openedFolders';
import { RefreshRequests } from '../../../src/extension/services/refreshRequests';
import { Settings } from '../../../src/extension/services/settings';
import { createBackupsTree } from '../../../src/extension/views/backups/backupsView';
import type { Row } from '../../../src/extension/views/row';
import type { RowTree } from '../../../src/extension/views/rowTree';
import { createAbandonedSet, createBackup, createSampleSet } from '../../support/disk/backupSetFixtures';
import { eventually } from '../../support/eventually';
import { createInMemoryMemento } from '../../support/vscode/extensionState';
import {
  accessibleLabelOf,
  anySetRow,
  readRows,
  readRowTexts,
  row,
  textOf,
  tooltipOf,
  withoutTime,
} from '../../support/vscode/trees/rowText';
import { setUserSetting } from '../../support/vscode/remoteLocation';
import { runNatsCliOrThrow, backUpWithOldNatsCli } from '../../support/servers/natsCli';
import { withNatsServer } from '../../support/servers/natsServer';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { natsServerVersions } from '../../support/servers/tools';
import { archiveBytes, buildManifestContent, startSampleSet, writeStreamData } from '../../unit/backupSet/sampleSet';

describe('the rows of the Backups view', () => {
  const backupFolder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  let outsideFolder: string;
  let requests: RefreshRequests;
  let openedFolders: OpenedFolders;
  let sets: BackupSets;
  let tree: RowTree;

  beforeEach(() => {
    rmSync(backupFolder, { recursive: true, force: true });
    outsideFolder = mkdtempSync(join(tmpdir(), 'elsewhere-'));
    requests = new RefreshRequests();
    openedFolders = new OpenedFolders(createInMemoryMemento());
    sets = new BackupSets(new Settings(), openedFolders, requests);
    tree = createBackupsTree(sets);
  });
  afterEach(async () => {
    if (sets.showsFiles) await setUserSetting('showBackupFiles', undefined);
    for (const each of [tree, sets, openedFolders, requests]) each.dispose();
    for (const folder of [outsideFolder, backupFolder]) rmSync(folder, { recursive: true, force: true });
  });

  const showFiles = () => setUserSetting('showBackupFiles', true);
  /** Returns the rows at a path in the group of the context `local`. */
  const readLocalRows = (...path: RegExp[]) => readRows(tree, /^local/, ...path);
  const readLocalTexts = async (...path: RegExp[]) => (await readLocalRows(...path)).map(textOf).map(withoutTime);

  const readLocalTooltips = async (...path: RegExp[]) => (await readLocalRows(...path)).map(tooltipOf).join('\n');

  it('are empty if there is no backup, so that the welcome view appears', async () => {
    assert.deepEqual(await tree.getChildren(), []);
  });

  it('mark a set as incomplete if a verification has found a skipped block', async () => {
    const set = await createSampleSet(backupFolder, ['ORDERS']);
    const { context, started } = await readManifest(set);
    const gap = { context, started: Date.parse(started), stream: 'ORDERS', problem: 'It lacks a block.' };
    await new GapLog().record(dirname(set), { ...gap, kind: 'skippedBlock' });
    sets.refresh();
    await eventually(async () =>
      assert.match(accessibleLabelOf(row(await readLocalRows(), anySetRow)), /, verified, incomplete$/),
    );
  });

  it('show a new set with its streams and files until it is deleted', async () => {
    await showFiles();
    assert.deepEqual(await readRowTexts(tree), []);
    const set = await startSampleSet(backupFolder, ['ORDERS', 'EVENTS']);
    await eventually(async () => assert.deepEqual(await readLocalTexts(), ['TIME | running']));
    await set.writeConfiguration('ORDERS', { name: 'ORDERS' }, [{ durable_name: 'NEW' }]);
    await writeStreamData(set, 'ORDERS');
    const path = await set.finish(buildManifestContent(['ORDERS', 'EVENTS'], { EVENTS: 'failed' }));

    await eventually(async () => {
      assert.deepEqual(await readRowTexts(tree), ['local | 1 backup']);
      assert.deepEqual(await readLocalTexts(), ['TIME | incomplete']);
      assert.match(
        await readLocalTooltips(),
        /Taken: .*, \d+ (h|days) ago\s+Contents: 1 of 2 streams · 3 messages · 120 B/,
      );
    });
    assert.deepEqual(await readLocalTexts(anySetRow), ['ORDERS | 3 messages', 'EVENTS | failed']);
    assert.match(await readLocalTooltips(anySetRow), /Contents: 3 messages · 120 B.*Cause: The server sent nothing\./s);
    assert.match(
      accessibleLabelOf(row(await readLocalRows(), anySetRow)),
      /^2026-11-2\d \d\d:\d\d, verified, incomplete$/,
    );
    assert.deepEqual(await readLocalTexts(anySetRow, /ORDERS/), [
      'NEW',
      'backup.json',
      'stream.tar.s2',
      'stream_ORDERS.json',
      'stream_ORDERS_consumer_NEW.json',
    ]);
    assert.match(await readLocalTooltips(anySetRow, /ORDERS/), /Size: 79 B.*Size: 10 B.*Size: 23 B.*Size: 28 B/s);

    // A renamed set is listed under its new name.
    const named = join(backupFolder, 'before-upgrade');
    renameSync(path, named);
    await eventually(async () => assert.deepEqual(await readLocalTexts(), ['before-upgrade | incomplete']));
    rmSync(named, { recursive: true });
    await eventually(async () => assert.deepEqual(await readRowTexts(tree), []));
  });

  it('escape invisible characters in a stream name, and mark an invalid name as damaged', async () => {
    const set = await startSampleSet(backupFolder, ['\u202eSREDRO']);
    await writeStreamData(set, '\u202eSREDRO');
    const path = await set.finish(buildManifestContent(['\u202eSREDRO']));
    const readStreamRows = async () => await tree.getChildren(row(await readLocalRows(), anySetRow));
    await eventually(async () => {
      assert.deepEqual(
        await Promise.all((await readStreamRows()).map(async (each) => (await tree.getTreeItem(each)).label)),
        ['\\u202eSREDRO'],
      );
    });
    const [folder = ''] = readdirSync(join(path, 'data'));
    writeFileSync(join(path, 'data', folder, 'backup.json'), '{"config":{"name":"A\\r\\nPUB b"},"state":{}}');
    await eventually(async () => {
      const [damaged] = await readStreamRows();
      assert.match(accessibleLabelOf(damaged!), /, damaged/);
      assert.match(damaged!.tooltip()?.value ?? '', /has the stream name .*, which is invalid because it/);
    });
  });

  it('report a changed or missing file on the rows of the file, its stream and its set', async () => {
    const set = await startSampleSet(backupFolder, ['ORDERS', 'EVENTS']);
    for (const stream of ['ORDERS', 'EVENTS']) {
      await set.writeConfiguration(stream, { name: stream }, []);
      await writeStreamData(set, stream);
    }
    const path = await set.finish(buildManifestContent(['ORDERS', 'EVENTS']));
    const readLabels = async (...path: RegExp[]) =>
      (await readLocalRows(...path)).map(accessibleLabelOf).map(withoutTime);
    const expectLabels = async (setLabel: string, ...streams: string[]) =>
      await eventually(async () => {
        assert.deepEqual(await readLabels(), [setLabel]);
        assert.deepEqual(await readLabels(anySetRow), streams);
      });
    const orders = 'ORDERS, verified, 3 messages';
    const events = 'EVENTS, verified, 3 messages';
    await expectLabels('TIME, verified, 2 streams', orders, events);

    // The row must report the damage even though the set has not been expanded or verified.
    writeFileSync(join(path, 'data', 'ORDERS', 'stream.tar.s2'), archiveBytes.subarray(1));
    await eventually(async () => assert.deepEqual(await readLabels(), ['TIME, damaged']));
    await expectLabels('TIME, damaged', 'ORDERS, damaged', events);
    // The changed file is listed although files are hidden.
    assert.deepEqual(await readLocalTexts(anySetRow, /ORDERS/), ['stream.tar.s2 | changed']);
    assert.deepEqual(
      (await readLocalRows(anySetRow)).map((each) => each.item().collapsibleState),
      [TreeItemCollapsibleState.Collapsed, TreeItemCollapsibleState.None],
    );
    writeFileSync(join(path, 'data', 'ORDERS', 'stream.tar.s2'), archiveBytes);
    await expectLabels('TIME, verified, 2 streams', orders, events);

    rmSync(join(path, 'config', 'stream_EVENTS.json'));
    await expectLabels('TIME, damaged', orders, 'EVENTS, damaged');
    writeFileSync(join(path, 'config', 'stream_EVENTS.json'), '{"name":"OTHER!"}\n');
    await expectLabels('TIME, damaged', orders, 'EVENTS, damaged');

    writeFileSync(join(path, 'manifest.json'), '{');
    await eventually(async () => {
      assert.match((await readLabels()).join(), /^2026-11-23T12-00-00Z, damaged/);
      const [problem, stream] = await readLocalTexts(/2026/);
      assert.equal(problem, 'Damaged');
      assert.match(tooltipOf(row(await readLocalRows(/2026/), /^Damaged/)), /manifest\.json is damaged/);
      assert.match(stream ?? '', /^EVENTS \| /);
    });
  });

  async function createOrdersSet(): Promise<string> {
    const set = await startSampleSet(backupFolder, ['ORDERS']);
    await writeStreamData(set, 'ORDERS');
    return await set.finish(buildManifestContent(['ORDERS']));
  }

  /**
   * Alters `backup.json` without changing its size or modification time, so that only reading it reveals the change.
   */
  function alterBackupJson(set: string): void {
    const file = join(set, 'data', 'ORDERS', 'backup.json');
    const { mtime } = statSync(file);
    writeFileSync(file, readFileSync(file, 'utf8').replace('3', '4'));
    utimesSync(file, mtime, mtime);
  }

  it('reuse the cached contents of a set until one of its files is modified', async () => {
    const path = await createOrdersSet();
    const reload = async () => {
      sets.refresh();
      await sets.listAll();
      return (await sets.open(path)).source;
    };
    await eventually(async () => assert.ok((await reload()) === (await reload())));
    alterBackupJson(path);
    await eventually(async () => assert.match((await reload()).streams[0]?.problem?.message ?? '', /SHA-256 differs/));
  });

  it('do not load the children of a collapsed set, but keep reporting its damage', async () => {
    const path = await createOrdersSet();
    const file = join(path, 'data', 'ORDERS', 'backup.json');
    const original = readFileSync(file);
    alterBackupJson(path);
    const readLabels = async () => (await readLocalRows()).map(accessibleLabelOf).map(withoutTime).sort();
    await eventually(async () => {
      await readLocalRows(anySetRow);
      assert.deepEqual(await readLabels(), ['TIME, damaged']);
    });
    const collapsedRow = row(await readLocalRows(), anySetRow);
    await tree.getChildren(collapsedRow);
    tree.handleCollapse(collapsedRow);
    await createOrdersSet();
    await eventually(async () => assert.equal((await sets.listAll()).filter(({ kind }) => kind === 'set').length, 2));
    await tree.reload();
    assert.ok(!(await readLocalRows()).some(({ isLoaded }) => isLoaded));

    writeFileSync(join(path, 'notes.txt'), 'before the upgrade');
    await eventually(async () => assert.match(await readLocalTooltips(), /Added since the backup: 1 file/));
    assert.ok((await readLabels()).includes('TIME, damaged'));
    writeFileSync(file, original);
    await eventually(async () => assert.doesNotMatch((await readLabels()).join(), /damaged/));
  });

  it('show a set whose manifest exceeds a limit as not verified', async () => {
    const manifest = join(await createOrdersSet(), 'manifest.json');
    writeFileSync(manifest, `{"extra":"${'x'.repeat(5_000_000)}",${readFileSync(manifest, 'utf8').slice(1)}`);
    await eventually(async () => {
      const [shown] = await readLocalRows();
      assert.match(shown === undefined ? '' : accessibleLabelOf(shown), /, not verified/);
      assert.match(shown?.tooltip()?.value ?? '', /exceeds&nbsp;a&nbsp;limit/);
    });
  });

  it('report an unreadable manifest even if its size and modification time are unchanged', async () => {
    const path = await createOrdersSet();
    const manifest = join(path, 'manifest.json');
    const time = new Date('2026-11-23T12:00:00Z');
    utimesSync(manifest, time, time);
    writeFileSync(join(path, 'notes.txt'), 'before the upgrade');
    await eventually(async () => assert.match(await readLocalTooltips(), /Added since the backup: 1 file/));
    writeFileSync(manifest, ' '.repeat(statSync(manifest).size));
    utimesSync(manifest, time, time);
    await eventually(async () => {
      const [shown] = await readLocalRows();
      assert.match(shown?.tooltip()?.value ?? '', /manifest\.json is damaged/);
    });
  });

  it('show a set that is created in a symlinked context folder', async () => {
    mkdirSync(backupFolder);
    symlinkSync(outsideFolder, join(backupFolder, 'local'), 'junction');
    assert.deepEqual(await readRowTexts(tree), []);
    const path = await createOrdersSet();
    await eventually(async () => assert.deepEqual(await readLocalTexts(/\| ORDERS$/), ['ORDERS | 3 messages']));
    rmSync(path, { recursive: true });
    await eventually(async () => assert.deepEqual(await readRowTexts(tree), []));
  });

  it("show the size of all backups of a stream in that stream's tooltip", async () => {
    await createOrdersSet();
    await eventually(async () => {
      const [stream] = await readLocalRows(anySetRow);
      const { tooltip } = await tree.resolveTreeItem(stream!.item(), stream!);
      assert.match((tooltip as MarkdownString).value.replaceAll('&nbsp;', ' '), /All its backups.* in 1 set/);
    });
  });

  it('report a file that was added to a set', async () => {
    await showFiles();
    const path = await createOrdersSet();
    writeFileSync(join(path, 'notes.txt'), 'before the upgrade');
    await eventually(async () => assert.match(await readLocalTooltips(), /Added since the backup: 1 file/));
    assert.deepEqual(await readLocalTexts(anySetRow), ['ORDERS | 3 messages', 'notes.txt | added later']);
    // The file is also listed under its stream, and VS Code shows an empty view if two rows have the same ID.
    writeFileSync(join(path, 'data', 'ORDERS', 'more.txt'), 'of this stream');
    await eventually(async () => assert.match(await readLocalTooltips(), /Added since the backup: 2 files/));
    const [stream, ...added] = await tree.getChildren(row(await readLocalRows(), anySetRow));
    const idsOf = (rows: Row[]) => rows.map((each) => each.item().id);
    const shown = [...idsOf(added), ...idsOf(await tree.getChildren(stream))];
    assert.deepEqual([added.length, new Set(shown).size], [2, shown.length]);
  });

  it('have unique IDs if one listed folder contains another', async () => {
    await showFiles();
    const path = await createOrdersSet();
    // The folder contains the same stream twice, and both rows list its configuration file.
    const flat = join(backupFolder, 'flat');
    mkdirSync(flat);
    for (const name of ['stream.tar.s2', 'stream_ORDERS.tgz']) writeFileSync(join(flat, name), archiveBytes);
    writeFileSync(join(flat, 'backup.json'), '{"config":{"name":"ORDERS"},"state":{"messages":3,"bytes":120}}');
    writeFileSync(join(flat, 'stream_ORDERS.json'), '{"name":"ORDERS"}');
    const parentFolder = join(backupFolder, '..');
    for (const folder of [path, join(backupFolder, 'local'), parentFolder]) await openedFolders.add(folder);
    const all: Row[] = [];
    const collect = async (rows: Row[]) => {
      all.push(...rows);
      for (const each of rows) await collect(await tree.getChildren(each));
    };
    await collect(await tree.getChildren());
    const ids = all.map((each) => each.item().id).filter((id) => id !== undefined);
    assert.ok(ids.length > 12, `only ${ids.length} rows`);
    assert.equal(new Set(ids).size, ids.length);
  });

  it('show and watch a folder outside the workspace until it is closed', async () => {
    await sets.openFolder(outsideFolder);
    assert.deepEqual(await readRowTexts(tree), [
      'workspace | jetstream-backups',
      `${basename(outsideFolder)} | ${basename(dirname(outsideFolder))}`,
    ]);
    assert.deepEqual(await readRowTexts(tree, /elsewhere/), ['No backups in this folder']);
    const stream = join(outsideFolder, 'orders');
    mkdirSync(`${stream}.new`);
    writeFileSync(
      join(`${stream}.new`, 'backup.json'),
      '{"config":{"name":"ORDERS"},"state":{"messages":7,"bytes":2048}}',
    );
    writeFileSync(join(`${stream}.new`, 'stream.arc.s2'), archiveBytes);
    renameSync(`${stream}.new`, stream);
    await eventually(async () => {
      const expected = ['orders | just now'];
      assert.match(tooltipOf(row(await readRows(tree, /elsewhere/), /^orders/)), /ORDERS · 7 messages · 2\.0 KiB/);
      assert.deepEqual(await readRowTexts(tree, /elsewhere/), expected);
    });
    await sets.closeFolder(outsideFolder);
    assert.deepEqual(await tree.getChildren(), []);
  });

  it('show an opened account folder as a backup with its streams', async () => {
    const account = join(outsideFolder, 'account');
    for (const name of ['A', 'B']) {
      mkdirSync(join(account, name), { recursive: true });
      writeFileSync(
        join(account, name, 'backup.json'),
        `{"config":{"name":"${name}"},"state":{"messages":1,"bytes":40}}`,
      );
      writeFileSync(join(account, name, 'stream.tar.s2'), archiveBytes);
    }
    mkdirSync(join(account, 'MEMORY'));
    await sets.openFolder(account);
    const rows = await tree.getChildren();
    const row = rows.find((each) => each.source === account);
    assert.ok(row, 'the account has no row');
    assert.match(textOf(row), /^account \| just now$/);
    assert.match(tooltipOf(row), /Contents: 2 streams/);
    assert.match(row.item().contextValue ?? '', / opened/);
    assert.equal(row.item().collapsibleState, TreeItemCollapsibleState.Collapsed);
    const streams = await tree.getChildren(row);
    assert.deepEqual(streams.map(accessibleLabelOf), [
      'A, not verified, 1 message',
      'B, not verified, 1 message',
      'MEMORY, damaged',
    ]);
    assert.deepEqual(
      streams.slice(0, 2).map(({ source, stream }) => ({ source, stream })),
      ['A', 'B'].map((stream) => ({ source: account, stream })),
    );
  });

  it('show a folder from the old NATS CLI, in which only the last stream has data', async () => {
    mkdirSync(backupFolder);
    const old = join(backupFolder, 'old');
    await withNatsServer({ version: natsServerVersions[0] ?? '' }, async ({ url }) => {
      await createSampleStreams(url);
      await backUpWithOldNatsCli(url, old);
    });
    await eventually(async () => {
      const expected = ['old | just now'];
      assert.match(tooltipOf(row(await readRows(tree), /^old/)), /data of 1 stream, configuration of 3/);
      assert.deepEqual(await readRowTexts(tree), expected);
    });
    const streams = await tree.getChildren(row(await tree.getChildren(), /^old/));
    const kinds = streams.map((each) => each.item().contextValue?.split(' onDisk')[0]);
    const withoutDataKind = 'streamWithoutData configurationOnly';
    assert.deepEqual(kinds, ['stream notVerified', withoutDataKind, withoutDataKind]);
    assert.deepEqual(streams.map(({ stream }) => stream).sort(), ['EVENTS', 'KV_settings', 'ORDERS']);
    // Menu commands act on this source.
    assert.deepEqual([...new Set(streams.map(({ source }) => source))], [old]);
  });

  it('show the statistics of a backup set and of a NATS CLI stream backup', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      await createSampleStreams(url);
      await createBackup(url, 'local', backupFolder);
      await runNatsCliOrThrow(['--server', url, 'stream', 'backup', 'ORDERS', join(backupFolder, 'by-cli')]);
    });
    await eventually(async () => {
      const rows = await tree.getChildren();
      assert.match(tooltipOf(row(rows, /^by-cli \| just now$/)), /ORDERS · 500 messages · \d+ KiB/);
      const set = row(await readLocalRows(), /^(Today)?[\d :-]+ \| 3 streams$/);
      assert.match(tooltipOf(set), /Contents: 3 streams · \d+ messages · 154 KiB/);
      const orders = row(await tree.getChildren(set), /^ORDERS \| 500 messages$/);
      assert.match(tooltipOf(orders), /State: Fully verified during the backup\.\s.*Consumers: 2\s/s);
    });
  });

  it('show how many streams a large set contains if some streams failed to back up', async () => {
    const names = Array.from({ length: 500 }, (_, index) => `S${String(index).padStart(3, '0')}`);
    await createSampleSet(backupFolder, names, ['S007', 'S123']);
    await eventually(async () => assert.match(await readLocalTooltips(), /Contents: 498 of 500 streams · /));
  });

  it('explain a truncated archive in the tooltip of its stream', async () => {
    truncateSync(join(await createOrdersSet(), 'data', 'ORDERS', 'stream.tar.s2'), 5);
    await eventually(async () => {
      const orders = row(await tree.getChildren(row(await readLocalRows(), anySetRow)), /^ORDERS/);
      assert.match(accessibleLabelOf(orders), /^ORDERS, damaged$/);
      assert.match(tooltipOf(orders), /5 bytes long, but the manifest lists 10\./);
    });
  });

  it('mark a partial set as abandoned if its process has exited', async () => {
    await createAbandonedSet(backupFolder, outsideFolder);
    await eventually(async () => assert.deepEqual(await readLocalTexts(), ['TIME | abandoned']));
  });
});
