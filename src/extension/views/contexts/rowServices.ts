import type { DataLosses } from '../../services/backups/dataLosses';
import type { Connections } from '../../services/contexts/connections';
import type { LastBackups } from '../../services/backups/lastBackups';
import type { EntryLists } from '../../services/buckets/entryList';
import type { DriftTracker } from '../../services/configuration/drift';
import type { Operations } from '../../services/runs/operations';
import type { Schedules } from '../../services/schedules/schedules';
import type { Row } from '../row';

/** Services that the rows of the Contexts view query. */
export interface ContextsViewServices {
  connections: Connections;
  drift: DriftTracker;
  lastBackups: LastBackups;
  /** Data losses. If undefined, only the rows of existing streams show a loss. */
  losses?: DataLosses;
  /** Unfinished operations. If undefined, rows do not show them. */
  operations?: Operations;
  /** Backup schedules. If undefined, rows show no schedule information. */
  schedules?: Schedules;
  /** Lists of keys and objects. If undefined, buckets are shown like other streams. */
  entryLists?: EntryLists;
}

/** Services for the rows, including the callbacks of their view. */
export interface RowServices extends ContextsViewServices {
  /** Renders a row again after its data has changed. */
  redraw(row: Row): void;
}
