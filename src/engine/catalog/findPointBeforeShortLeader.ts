import type { Catalog } from './catalog';
import { isDataRestorePoint, type DataRestorePoint, type RestorePoint } from './restorePoint';
import { hasShortLeader } from './streamSample';

/**
 * Returns the last good restore point without the sign of a short leader, if a later one has that sign.
 *
 * @param points Restore points of one stream, oldest first.
 * @param until The last restore point to consider. Default: all.
 */
export function findPointBeforeShortLeader(
  catalog: Catalog,
  points: readonly RestorePoint[],
  until?: RestorePoint,
): DataRestorePoint | undefined {
  const regular = points.filter(({ set, time }) => set.safety === undefined && time <= (until?.time ?? Infinity));
  const short = regular.findLast(({ sample }) => hasShortLeader(sample));
  if (short === undefined) return undefined;
  const last = regular
    .filter(isDataRestorePoint)
    .findLast((point) => !hasShortLeader(point.sample) && point.isComplete && catalog.isGood(point));
  return last && last.time < short.time ? last : undefined;
}
