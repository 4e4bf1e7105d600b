import { commands, type Disposable, type TreeView, type ViewBadge } from 'vscode';
import { viewIds } from '../../ids';
import type { BackupSets, ListedBackup } from '../../services/backups/backupSets';
import { Disposables } from '../../services/disposables';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Row } from '../row';
import { createRowView, type RowTree } from '../rowTree';
import { backupRows } from './backupRows';
import { BackupsTree } from './backupsTree';
import { FolderRow } from './folderRow';
import { followListed } from './followListed';

/** Ages go on, and the owner of a temporary folder may die without a sign. */
const readAgainMs = 60_000;

/** Backup sets and other backups, their streams, and the files of these. */
export function createBackupsTree(sets: BackupSets): RowTree {
  return new BackupsTree(() => rootRows(sets));
}

/** The Backups view. */
export function createBackupsView(sets: BackupSets): Disposable {
  const owned = new Disposables();
  const tree = owned.add(createBackupsTree(sets));
  const view = owned.add(createRowView(viewIds.backups, tree));
  owned.add(sets.onDidChange(() => (view.visible ? void tree.renew() : tree.redraw())));
  owned.add(view.onDidChangeVisibility(({ visible }) => visible && sets.refresh()));
  // What is in a folder is listed anyway, and VS Code reveals only what it was told of.
  owned.add(view.onDidCollapseElement(({ element }) => (element.isClosed = !(element instanceof FolderRow))));
  owned.add(
    view.onDidExpandElement(({ element }) => {
      if (!element.isClosed) return;
      // VS Code shows what it had of it, which nobody has read since.
      element.isClosed = false;
      void tree.renew();
    }),
  );
  // Rows that are all read again are no longer selected: nobody who selects several is disturbed for an age.
  const timer = setInterval(() => view.visible && tree.selected.length <= 1 && sets.refresh(), readAgainMs);
  owned.add({ dispose: () => clearInterval(timer) });
  owned.add(sets.onDidAskToShow((path) => void show(view, tree, sets, path)));
  owned.add(followListed(sets, (listed) => (view.badge = badgeOf(listed))));
  return owned;
}

/** Opens the view with the row selected; only the view where the row is gone meanwhile. */
async function show(view: TreeView<Row>, tree: RowTree, sets: BackupSets, path: string): Promise<void> {
  await commands.executeCommand(`${viewIds.backups}.focus`);
  // VS Code reveals only what it was told of, and the row may be new.
  await tree.renew();
  const row = await findRow(await rootRows(sets), path);
  if (row === undefined) return;
  await Promise.resolve(view.reveal(row, { select: true, focus: true, expand: true })).catch(() => undefined);
}

async function findRow(rows: readonly Row[], path: string): Promise<Row | undefined> {
  const found = rows.find((row) => row.path === path);
  if (found !== undefined) return found;
  for (const folder of rows) {
    const below = folder instanceof FolderRow && (await findRow(await folder.children(), path));
    if (below) return below;
  }
  return undefined;
}

function badgeOf(listed: readonly ListedBackup[]): ViewBadge | undefined {
  const damaged = new Set(listed.filter(({ condition }) => condition.state === 'damaged').map(({ path }) => path));
  if (damaged.size === 0) return undefined;
  return { value: damaged.size, tooltip: t('{0} damaged', countOf(damaged.size, 'backup')) };
}

/** A single folder of the workspace needs no row of its own, nor does what the user opened if it is one backup. */
async function rootRows(sets: BackupSets): Promise<Row[]> {
  const folders = sets.folders();
  const only = folders.length === 1 ? folders[0] : undefined;
  if (only !== undefined && !only.opened) return await backupRows(sets, only);
  const rows = await Promise.all(
    folders.map(async (folder) => {
      const listed = await sets.list(folder.path);
      const isBackup = listed.length === 1 && listed[0]?.path === folder.path;
      return isBackup ? await backupRows(sets, folder) : [new FolderRow(sets, folder)];
    }),
  );
  return rows.flat();
}
