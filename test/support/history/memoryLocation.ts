import { basename } from 'node:path';
import type { HistoryLog } from '../../../src/engine/catalog/judgement/records';
import type { CatalogSet, RestorePoint } from '../../../src/engine/catalog/restorePoint';

/** The sets and the log of a backup location that exists only in memory. */
export class MemoryLocation {
  sets: CatalogSet[] = [];
  log: HistoryLog = { observations: [], acceptances: [], findings: [] };
  readonly damaged = new Set<RestorePoint>();

  findPoint(set: string, stream: string): RestorePoint | undefined {
    return this.sets
      .find(({ directory }) => basename(directory) === set)
      ?.points.find((point) => point.stream === stream);
  }

  findParent({ parent, stream }: RestorePoint): RestorePoint | undefined {
    return parent && this.findPoint(parent.sha256, stream);
  }

  isIntact(point: RestorePoint | undefined): boolean {
    if (point === undefined || this.damaged.has(point)) return false;
    return point.parent === undefined || this.isIntact(this.findParent(point));
  }
}
