import type { TreeItem } from 'vscode';
import { groupDigits } from '../../../engine/helpers';
import type { EntryLists } from '../../services/buckets/entryList';
import { t } from '../../ui/l10n';
import { InfoRow } from '../noteRows';
import type { Row } from '../row';
import { RowTree } from '../rowTree';
import { StreamWithDataRow } from './backupStreamRows';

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
export class BackupsTree extends RowTree {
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

  override async getChildren(row?: Row): Promise<Row[]> {
    const rows = await super.getChildren(row);
    // Add the entries here and not in the stream's row, so that a reload never waits for an archive to be read.
    const entriesRow = row instanceof StreamWithDataRow && this.entryLists && row.createEntriesRow(this.entryLists);
    if (entriesRow) return [entriesRow, ...rows];
    if (row?.source === undefined || rows.length <= maxRowsInOneStep) return rows;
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
