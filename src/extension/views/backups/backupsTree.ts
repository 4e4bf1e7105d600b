import { groupDigits } from '../../../engine';
import { t } from '../../ui/l10n';
import { InfoRow } from '../noteRows';
import type { Row } from '../row';
import { RowTree } from '../rowTree';

/** VS Code shows no row of a branch until it has received all of them, which takes seconds for 10,000 rows. */
const maxRowsInOneStep = 1000;
const firstRowCount = 256;

/** The rows of the Backups view. When a backup with many streams is first expanded, its first rows are shown before the rest. */
export class BackupsTree extends RowTree {
  /** Item IDs of the large backups that were expanded before. VS Code keeps showing their rows while it reloads them. */
  private readonly expanded = new Set<string | undefined>();

  override async getChildren(row?: Row): Promise<Row[]> {
    const rows = await super.getChildren(row);
    if (row?.source === undefined || rows.length <= maxRowsInOneStep) return rows;
    const { id } = row.item();
    if (this.expanded.has(id)) return rows;
    this.expanded.add(id);
    setImmediate(() => this.redraw(row));
    const note = new InfoRow(row, t('Loading {0} more…', groupDigits(rows.length - firstRowCount)), 'loading~spin');
    return [...rows.slice(0, firstRowCount), note];
  }
}
