import type { Connections } from '../../services/contexts/connections';
import type { LastBackups } from '../../services/backups/lastBackups';
import type { Drift } from '../../services/configuration/drift';
import type { Schedules } from '../../services/schedules/schedules';
import type { Row } from '../row';

/** As many rows are drawn one by one; where more have changed, their context is drawn as a whole. */
export const mostSingleRows = 50;

/** What the rows of the Contexts view ask. */
export interface AskedServices {
  connections: Connections;
  drift: Drift;
  lastBackups: LastBackups;
  /** Without it the rows tell of no schedule. */
  schedules?: Schedules;
}

/** The same, and how rows say that they look different now. */
export interface RowServices extends AskedServices {
  /** Draws a row again that has learned something while it opened. */
  redraw(row: Row): void;
}
