import { join } from 'node:path';
import { commands, workspace, type Disposable, type TreeItem, type TreeView, type ViewBadge } from 'vscode';
import { CoalescingRunner, groupDigits, isWithin, traitsOf, withAsOf } from '../../../engine/helpers';
import { contextKeys, viewIds } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import type { ListedBackup } from '../../services/backups/listedBackup';
import type { EntryLists } from '../../services/buckets/entryList';
import type { Contexts } from '../../services/contexts/contexts';
import { onDidChangeDisposableContexts } from '../../services/disposableContexts';
import { Disposables } from '../../services/disposables';
import { readLocations } from '../../services/storage/locationSetting';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { ErrorRow, InfoRow } from '../noteRows';
import type { Row } from '../row';
import { createRowView, RowTree } from '../rowTree';
import { StreamWithDataRow } from './backupStreamRows';
import { buildLocationRows, ContextGroupRow, RepairBackupsRow, SafetyBackupsRow } from './contextGroupRow';
import { FolderRow, LocationRow } from './locationRows';

const kindsWithoutData: ReadonlySet<ListedBackup['kind']> = new Set(['configurationFolder', 'undoFolder', 'partial']);

/**
 * Interval between periodic refreshes of the Backups view. Backup ages change, and the process that writes a partial
 * backup can exit, without causing a file event.
 */
const refreshIntervalMs = 60_000;

/** Creates the tree of backup sets and other backups, with their streams and files. */
export function createBackupsTree(sets: BackupSets, entryLists?: EntryLists, contexts?: Contexts): RowTree {
  return new BackupsTree(() => loadRootRows(sets, contexts), entryLists);
}

/** Creates the Backups view. */
export function createBackupsView(sets: BackupSets, entryLists: EntryLists, contexts: Contexts): Disposable {
  const owned = new Disposables();
  const tree = owned.add(createBackupsTree(sets, entryLists, contexts));
  const view = owned.add(createRowView(viewIds.backups, tree));
  const update = () => tree.redraw();
  owned.add(sets.onDidChange(update));
  owned.add(contexts.onDidChange(update));
  owned.add(onDidChangeDisposableContexts(update));
  owned.add(workspace.onDidGrantWorkspaceTrust(update));
  owned.add(view.onDidChangeVisibility(({ visible }) => visible && sets.refresh()));
  // A full refresh clears the selection, so do not interrupt a multiple selection just to update ages.
  const timer = setInterval(() => view.visible && tree.selected.length <= 1 && sets.refresh(), refreshIntervalMs);
  owned.add({ dispose: () => clearInterval(timer) });
  owned.add(sets.onDidRequestReveal((path) => void revealPath(view, tree, sets, path)));
  owned.add(watchListedBackups(sets, (listed) => (view.badge = createDamageBadge(listed))));
  return owned;
}

/** Opens the view and selects the row for a path, if that row still exists. */
async function revealPath(view: TreeView<Row>, tree: RowTree, sets: BackupSets, path: string): Promise<void> {
  await commands.executeCommand(`${viewIds.backups}.focus`);
  // Refresh first, because the row may be new and VS Code can reveal only rows it has received.
  await tree.reload();
  const row = await findRow(await loadRootRows(sets), path);
  if (row === undefined) return;
  // Listing a bucket can take seconds. Taking the focus afterward would interrupt whatever the user has started since.
  const focus = !traitsOf(path).isMetered;
  await Promise.resolve(view.reveal(row, { select: true, focus, expand: true })).catch(() => undefined);
}

async function findRow(rows: readonly Row[], path: string): Promise<Row | undefined> {
  const found = rows.find((row) => row.path === path);
  if (found !== undefined) return found;
  for (const folder of rows) {
    const descendant = mayContain(folder, path) && (await findRow(await folder.children(), path));
    if (descendant) return descendant;
  }
  return undefined;
}

function mayContain(row: Row, path: string): boolean {
  if (row instanceof SafetyBackupsRow || row instanceof RepairBackupsRow)
    return row.backups.some((backup) => backup.path === path);
  return isAlwaysListed(row) || (row instanceof LocationRow && isWithin(path, row.path));
}

function isAlwaysListed(row: Row): boolean {
  return row instanceof FolderRow || row instanceof ContextGroupRow;
}

function createDamageBadge(listed: readonly ListedBackup[]): ViewBadge | undefined {
  const damaged = new Set(listed.filter(({ condition }) => condition.state === 'damaged').map(({ path }) => path));
  if (damaged.size === 0) return undefined;
  return { value: damaged.size, tooltip: t('{0} damaged', countOf(damaged.size, 'backup')) };
}

/**
 * Returns the top-level rows. Omits the folder row if a workspace folder is the only location, and for a folder that is
 * itself a backup.
 */
async function loadRootRows(sets: BackupSets, contexts?: Contexts): Promise<Row[]> {
  const inputs = { sets, configuredContexts: await readConfiguredContexts(contexts) };
  const folders = sets.folders();
  const problems = sets.findSettingProblems().map((error) => new ErrorRow(undefined, error));
  const locations = readLocations().flatMap((location) => {
    const earlier = [...sets.earlierLocations].filter((url) => withAsOf(url, undefined) === location.url);
    return [location.url, ...earlier].map((url) => new LocationRow(inputs, { ...location, url }));
  });
  const onlyFolder = folders.length === 1 && locations.length === 0 ? folders[0] : undefined;
  if (onlyFolder !== undefined && !onlyFolder.opened)
    return [...problems, ...(await buildLocationRows(inputs, onlyFolder, await sets.list(onlyFolder.path)))];
  const rows = await Promise.all(
    folders.map(async (folder) => {
      const listed = await sets.list(folder.path);
      const isBackup = listed.length === 1 && listed[0]?.path === folder.path;
      return isBackup ? await buildLocationRows(inputs, folder, listed) : [new FolderRow(inputs, folder)];
    }),
  );
  return [...problems, ...rows.flat(), ...locations];
}

/**
 * Returns the names of the usable contexts. Returns none in an untrusted workspace, because a third party may have
 * written the manifests that name the groups, and must not choose the target of a restore.
 */
async function readConfiguredContexts(contexts: Contexts | undefined): Promise<Set<string>> {
  // The Contexts view reports a failure to read the contexts.
  const list = workspace.isTrusted ? await contexts?.list().catch(() => undefined) : undefined;
  return new Set(list?.entries.flatMap(({ name, file }) => (file === undefined ? [] : name)));
}

/**
 * Calls a listener with the listed backups whenever they may have changed, and updates the context keys for the
 * Explorer menu and the Command Palette. Also runs while the view is hidden.
 */
function watchListedBackups(sets: BackupSets, onListed: (listed: readonly ListedBackup[]) => void): Disposable {
  const reads = new CoalescingRunner();
  const read = async () => {
    const listed = await sets.listAll();
    onListed(listed);
    const withData = listed.filter(({ kind }) => !kindsWithoutData.has(kind)).map(({ path }) => path);
    await commands.executeCommand('setContext', contextKeys.backupFolders, withData);
    // Listing a remote location costs requests, so assume that it has encrypted backups.
    const hasRemote = readLocations().length > 0;
    const hasEncrypted = listed.some((backup) => backup.kind === 'set' && backup.summary.encryption !== undefined);
    await commands.executeCommand('setContext', contextKeys.hasBackups, hasRemote || withData.length > 0);
    await commands.executeCommand('setContext', contextKeys.mayNeedPrivateKey, hasRemote || hasEncrypted);
    await commands.executeCommand(
      'setContext',
      contextKeys.backupConfigurationFolders,
      listed.flatMap(configurationFoldersOf),
    );
  };
  // The view already shows read errors. The folder is read again when its contents change.
  const scheduleRead = () => void reads.run(read).catch(() => undefined);
  scheduleRead();
  return sets.onDidChange(scheduleRead);
}

/** Returns the folders of a backup that contain `stream_*.json` files. */
function configurationFoldersOf(backup: ListedBackup): string[] {
  if (backup.kind === 'set') return [join(backup.path, 'config')];
  if (backup.kind === 'undoFolder') return backup.saved.map((name) => join(backup.path, name));
  return backup.kind === 'configurationFolder' || backup.kind === 'flatFolder' ? [backup.path] : [];
}

/**
 * Maximum number of rows returned in one step. VS Code shows no row of a branch until it has received all of them,
 * which takes seconds for 10,000 rows.
 */
const maxRowsInOneStep = 1000;
const firstRowCount = 256;
const remainingRowsDelayMs = 200;

/**
 * Tree data provider of the Backups view. When a backup with many streams is first expanded, its first rows are shown
 * before the rest.
 */
class BackupsTree extends RowTree {
  /** Item IDs of the large backups that were expanded before. VS Code keeps showing their rows while it reloads them. */
  private readonly expandedItemIds = new Set<string | undefined>();
  /** The "Loading" rows that VS Code has not fetched yet. */
  private readonly pendingLoadingRows = new WeakSet<Row>();

  /** @param entryLists Lists of keys and objects. If undefined, buckets are shown like other streams. */
  constructor(
    roots: () => Promise<readonly Row[]>,
    private readonly entryLists?: EntryLists,
  ) {
    super(roots);
  }

  override handleCollapse(row: Row): void {
    // The contents of folders and groups are listed anyway, and VS Code can reveal only rows that it has received.
    if (!isAlwaysListed(row)) super.handleCollapse(row);
  }

  override async listChildren(row: Row): Promise<readonly Row[]> {
    const rows = await super.listChildren(row);
    const entriesRow = row instanceof StreamWithDataRow && this.entryLists && row.createEntriesRow(this.entryLists);
    if (entriesRow) return [entriesRow, ...rows];
    if (row.source === undefined || rows.length <= maxRowsInOneStep) return rows;
    const { id } = row.item();
    if (this.expandedItemIds.has(id)) return rows;
    this.expandedItemIds.add(id);
    const loadingRow = new InfoRow(
      row,
      t('Loading {0} more…', groupDigits(rows.length - firstRowCount)),
      'loading~spin',
    );
    this.pendingLoadingRows.add(loadingRow);
    return [...rows.slice(0, firstRowCount), loadingRow];
  }

  override async getTreeItem(row: Row): Promise<TreeItem> {
    const item = await super.getTreeItem(row);
    // VS Code loses a refresh that arrives while it is still fetching the branch, so wait until it has the last row.
    if (this.pendingLoadingRows.delete(row)) setTimeout(() => this.redraw(row.parent), remainingRowsDelayMs);
    return item;
  }
}
