import { dirname } from 'node:path';
import { locationOf } from '../../../backupSet/location/locationOf';
import type { CatalogReader } from '../../../catalog/catalogReader';
import type { CatalogSet } from '../../../catalog/restorePoint';
import { BackupError, isCancelled, toPlainError, type PlainError } from '../../../errors';
import type { PrunedSet } from '../../../results/runResults';
import { traitsOf } from '../../../storage/address';
import { isStorageFailure } from '../../../storage/storage';
import { assertChangeable, assertNoOperationNeeds } from './assessSetDeletion';
import { DependentFinder } from './dependentFinder';
import { findCatalogSets, type PrunePlan, type PruneRequest } from './planPruning';
import type { PruneLocks } from './pruneLocks';
import type { ReplacementChecker } from './replacementChecker';

export interface RemovalOptions extends Pick<PruneRequest, 'operationLocations'> {
  /** Removes one set, for example by moving it to the trash. Default: deletes it permanently. */
  remove?: (directory: string) => Promise<'trashed' | 'deleted'>;
}

type Removal = RemovalOptions & { checker: ReplacementChecker; locks: PruneLocks; reader: CatalogReader };

/**
 * Number of kept sets whose check is allowed for each removal from a bucket. With more, several sets are removed between
 * two checks, so that the cost of a removal does not grow with the history.
 */
const checkedSetsPerRemoval = 20;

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
  const remover = new SetRemover(request, plan, findCatalogSets(plan, plan.sets.filter(shouldRemove)));
  for (const set of plan.sets) {
    const error = outages.get(dirname(set.directory));
    if (!shouldRemove(set) || signal.aborted) sets.push(set);
    else if (error !== undefined) sets.push({ ...set, outcome: 'failed', error });
    else sets.push(await remover.remove(set));
    const lastError = sets.at(-1)?.error;
    if (lastError?.code === 'storageUnavailable') outages.set(dirname(set.directory), lastError);
  }
  return sets;
}

class SetRemover {
  private readonly dependents: DependentFinder;
  /** The sets that have not been attempted yet, by directory. */
  private readonly pending: Map<string, CatalogSet>;
  private readonly deleted: string[] = [];
  private readonly removalsPerCheck: number;
  private unreplaced = new Map<CatalogSet, string>();
  private removalsUntilCheck = 0;

  constructor(
    private readonly request: Removal,
    private readonly plan: PrunePlan,
    removed: readonly CatalogSet[],
  ) {
    this.dependents = new DependentFinder(request.reader.sets);
    this.pending = new Map(removed.map((set) => [set.directory, set]));
    this.removalsPerCheck = Math.ceil(
      new Set(plan.reliedOn.map(({ point }) => point.set)).size / checkedSetsPerRemoval,
    );
  }

  /** Returns the set with its outcome. Never throws. */
  async remove(set: PrunedSet): Promise<PrunedSet> {
    const { directory } = set;
    const { hasLocks } = traitsOf(directory);
    const location = locationOf(directory);
    try {
      const entry = this.pending.get(directory)!;
      const why = await this.findObstacle(entry);
      if (why !== undefined) return { ...set, action: 'keep', why, isHeldBack: true };
      const outcome = await (this.request.remove?.(directory) ??
        location.deleteSet(directory, new Date(entry.started)));
      this.deleted.push(directory);
      return { ...set, outcome: outcome ?? 'deleted' };
    } catch (error) {
      if (isCancelled(error) && !hasLocks) return set;
      // A concurrent prune may have deleted the set first.
      const mayOverlap = !hasLocks || this.request.locks.mayOverlap;
      const wasDeleted =
        mayOverlap && !isStorageFailure(error) && !(await location.hasSet(directory).catch(() => true));
      return wasDeleted ? { ...set, outcome: 'deleted' } : { ...set, outcome: 'failed', error: toPlainError(error) };
    } finally {
      this.pending.delete(directory);
    }
  }

  /** Returns the reason for keeping a set after all, or throws if it is in use. */
  private async findObstacle(set: CatalogSet): Promise<string | undefined> {
    const { directory, chainDepth, started } = set;
    const { locks, reader, operationLocations } = this.request;
    const { hasLocks } = traitsOf(directory);
    const obstacle = hasLocks ? await locks.findObstacle() : await this.findUnreplacedReason(set);
    if (obstacle !== undefined) return obstacle;
    if (hasLocks) await assertChangeable(directory);
    await assertNoOperationNeeds(directory, operationLocations);
    if (!(await reader.sets.confirm(directory)))
      throw new BackupError('changedMeanwhile', `${directory} has changed since the plan was created. Prune again.`);
    // The plan lists increments before their parents. A parent is still needed if one was not removed, or is new.
    return chainDepth === undefined ? undefined : await this.dependents.explainNeed(directory, started, this.deleted);
  }

  private async findUnreplacedReason(set: CatalogSet): Promise<string | undefined> {
    if (this.removalsUntilCheck <= 0) {
      this.unreplaced = await this.request.checker.findUnreplacedSets(this.plan.reliedOn, [...this.pending.values()], {
        checksAgain: true,
      });
      this.removalsUntilCheck = this.removalsPerCheck;
    }
    this.removalsUntilCheck -= 1;
    return this.unreplaced.get(set);
  }
}
