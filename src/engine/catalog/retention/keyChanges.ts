import type { Catalog } from '../catalog';
import { isDataRestorePoint, type RestorePoint } from '../restorePoint';
import { RetentionSlots } from './retentionSlots';
import { groupCompetingPoints, type StreamHistory } from '../judgement/streamHistory';

/**
 * Returns the restore points of a stream that protect against a mistyped or lost key: the last good one from before
 * each change of the recipients, unless a newer restore point is known to be readable. Turning on encryption counts as
 * a change.
 */
export function findPointsBeforeKeyChange(catalog: Catalog, history: StreamHistory): RestorePoint[] {
  if (history.points.every(({ set }) => catalog.isKnownReadable(set))) return [];
  const goodPoints = history.points.filter((point) => isDataRestorePoint(point) && catalog.isGood(point));
  const beforeChange = groupCompetingPoints({ ...history, points: goodPoints }).flatMap((group) => {
    const slots = new Map<string | undefined, RetentionSlots>();
    return group.toReversed().filter((point) => {
      if (!catalog.isGood(point) || slots.get(undefined)?.isCovered(point) === true) return false;
      // All readable restore points share one group of slots, because any of them can replace another.
      const id = catalog.isKnownReadable(point.set) ? undefined : point.set.recipientsId;
      const hasNewerUnverifiedKey = [...slots.keys()].some((other) => other !== undefined && other !== id);
      const own = slots.get(id) ?? new RetentionSlots({});
      slots.set(id, own);
      return own.assignSlot(point) === 'newest' && hasNewerUnverifiedKey;
    });
  });
  const safetyPoints = goodPoints.filter(({ set }) => set.safety !== undefined);
  const regularPoints = goodPoints.filter(({ set, isComplete }) => set.safety === undefined && isComplete);
  const hasOnlyUnverifiedSuccessors = ({ set: { recipientsId }, time }: RestorePoint) => {
    const newer = regularPoints.filter((point) => point.time > time);
    return (
      newer.length > 0 && newer.every(({ set }) => !catalog.isKnownReadable(set) && set.recipientsId !== recipientsId)
    );
  };
  return [...beforeChange, ...safetyPoints.filter(hasOnlyUnverifiedSuccessors)];
}
