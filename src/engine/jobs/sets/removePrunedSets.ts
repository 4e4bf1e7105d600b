import { dirname } from 'node:path';
import { locationOf } from '../../backupSet/location/locationOf';
import { isCancelled, toPlainError, type PlainError } from '../../errors';
import type { PrunedSet } from '../../results/runResults';
import { isStorageFailure } from '../../storage/storage';
import { traitsOf } from '../../storage/traits';
import { assertSetNotInUse, deleteSet } from './assessSetDeletion';
import { DependentFinder } from './dependentFinder';
import { findCatalogSets, type PrunePlan, type PruneRequest } from './planPruning';
import type { PruneLocks } from './pruneLocks';
import type { ReplacementChecker } from './replacementChecker';

export interface RemovalOptions extends Pick<PruneRequest, 'operationLocations'> {
  /** Removes one set, for example by moving it to the trash. Default: deletes it permanently. */
  remove?: (directory: string) => Promise<'trashed' | 'deleted'>;
}

type Removal = RemovalOptions & { checker: ReplacementChecker; locks: PruneLocks };

/** Removes the selected sets of a plan one after the other, and returns all its sets with their outcomes. Never throws. */
export async function removePrunedSets(
  request: Removal,
  plan: PrunePlan,
  shouldRemove: (set: PrunedSet) => boolean,
  signal: AbortSignal,
): Promise<PrunedSet[]> {
  const sets: PrunedSet[] = [];
  // The client has already retried, so the remaining sets of an unavailable bucket are not attempted.
  const outages = new Map<string, PlainError>();
  const dependents = new DependentFinder();
  for (const set of plan.sets) {
    const error = outages.get(dirname(set.directory));
    if (!shouldRemove(set) || signal.aborted) sets.push(set);
    else if (error !== undefined) sets.push({ ...set, outcome: 'failed', error });
    else sets.push(await removePrunedSet(request, plan, set, dependents));
    const lastError = sets.at(-1)?.error;
    if (lastError?.code === 'storageUnavailable') outages.set(dirname(set.directory), lastError);
  }
  return sets;
}

async function removePrunedSet(
  request: Removal,
  plan: PrunePlan,
  set: PrunedSet,
  dependents: DependentFinder,
): Promise<PrunedSet> {
  const { directory } = set;
  try {
    const [obstacle] = traitsOf(directory).hasLocks
      ? [await request.locks.findObstacle()]
      : (await request.checker.findUnreplacedSets(plan.reliedOn, findCatalogSets(plan, [set]))).values();
    if (obstacle !== undefined) return { ...set, action: 'keep', why: obstacle, isHeldBack: true };
    const manifest = await assertSetNotInUse(directory, request.operationLocations);
    // The plan lists increments before their parents. A parent is still needed if one was not removed, or is new.
    const why = await dependents.explainNeed(directory, manifest);
    if (why !== undefined) return { ...set, action: 'keep', why, isHeldBack: true };
    const outcome = await (request.remove?.(directory) ?? deleteSet(directory).then(() => 'deleted' as const));
    return { ...set, outcome };
  } catch (error) {
    if (isCancelled(error) && !traitsOf(directory).hasLocks) return set;
    // A concurrent prune may have deleted the set first.
    const mayOverlap = !traitsOf(directory).hasLocks || request.locks.mayOverlap;
    const wasDeleted =
      mayOverlap &&
      !isStorageFailure(error) &&
      !(await locationOf(directory)
        .hasSet(directory)
        .catch(() => true));
    return wasDeleted ? { ...set, outcome: 'deleted' } : { ...set, outcome: 'failed', error: toPlainError(error) };
  }
}
