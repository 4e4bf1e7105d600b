import type { Catalog } from '../catalog';
import { findPointWithNewerMessages } from '../judgement/findPointWithNewerMessages';
import type { StreamHistory } from '../judgement/streamHistory';
import { isDataRestorePoint, isSalvaged, type DataRestorePoint } from '../restorePoint';

/** Returns the good safety backup with the newest messages between a restore point and the next regular one. */
export function findNewerSafetyBackup(
  catalog: Catalog,
  { points }: StreamHistory,
  chosen: DataRestorePoint,
): DataRestorePoint | undefined {
  const later = points.filter(isDataRestorePoint).filter((point) => point.time > chosen.time && catalog.isGood(point));
  const nextTime = later.find(({ set }) => set.safety === undefined)?.time ?? Infinity;
  const candidates = later.filter((point) => point.time < nextTime && !isSalvaged(point));
  return findPointWithNewerMessages(candidates, chosen);
}

/** Returns the safety backup of each stream that is missing since its deletion, if it has newer messages than the latest backup. */
export function listDeletionBackups(catalog: Catalog): DataRestorePoint[] {
  return [...catalog.histories.values()]
    .filter(({ isDeletionConfirmed }) => isDeletionConfirmed)
    .flatMap((history) => {
      const point = history.latest && findNewerSafetyBackup(catalog, history, history.latest);
      return point?.set.safety === 'delete' ? point : [];
    });
}
