import { basename, dirname } from 'node:path';
import type { InOrder } from '../../../backupSet/location/location';
import { locationOf } from '../../../backupSet/location/locationOf';
import type { CatalogReader } from '../../../catalog/catalogReader';
import type { CatalogSet } from '../../../catalog/restorePoint';
import { BackupError, isCancelled, toPlainError, type PlainError } from '../../../errors';
import type { PrunedSet } from '../../../results/runResults';
import { traitsOf } from '../../../storage/address';
import { isStorageFailure } from '../../../storage/storage';
import { assertChangeable, assertNoOperationNeeds } from './assessSetDeletion';
import { DependentFinder, describeDependents, type Siblings } from './dependentFinder';
import { findCatalogSets, type PrunePlan, type PruneRequest } from './planPruning';
import type { PruneLocks } from './pruneLocks';
import { selectJustifyingPoints, type ReplacementChecker } from './replacementChecker';

export interface RemovalOptions extends Pick<PruneRequest, 'operationLocations'> {
  /** Removes one set, for example by moving it to the trash. Calls never overlap. Default: deletes it permanently. */
  remove?: (directory: string) => Promise<'trashed' | 'deleted'>;
}

type Removal = RemovalOptions & { checker: ReplacementChecker; locks: PruneLocks; reader: CatalogReader };

/**
 * Maximum number of sets that are removed from a bucket concurrently, after one check. An interrupted prune can leave
 * that many intact sets, which the next one removes after ten minutes.
 */
const maxBatchSize = 8;
/**
 * Number of kept sets whose check is allowed for each removal from a bucket. With more, some batches check only the restore
 * points on which their removal rests most, so that the cost of a removal does not grow with the history.
 */
const checkedSetsPerRemoval = 20;

/** A set whose removal has passed the checks. */
interface ClearedSet {
  entry: CatalogSet;
  /** Whether the set has disappeared from the listings. Resolves as soon as that is certain. */
  isUnlisted: PromiseWithResolvers<boolean>;
}

/** Removes the selected sets of a plan, newest first, and returns all its sets with their outcomes. Never throws. */
export async function removePrunedSets(
  request: Removal,
  plan: PrunePlan,
  shouldRemove: (set: PrunedSet) => boolean,
  signal: AbortSignal,
): Promise<PrunedSet[]> {
  const selected = plan.sets.filter(shouldRemove);
  const remover = new SetRemover(request, plan, findCatalogSets(plan, selected));
  const outcomes = new Map<string, PrunedSet>();
  for (const [folder, sets] of Map.groupBy(selected, ({ directory }) => dirname(directory))) {
    const batchSize = traitsOf(folder).isMetered && request.remove === undefined ? maxBatchSize : 1;
    // The client has already retried, so the remaining sets of an unavailable bucket are not attempted.
    let outage: PlainError | undefined;
    for (let start = 0; start < sets.length && !signal.aborted; start += batchSize) {
      const batch = sets.slice(start, start + batchSize);
      const error = outage;
      const ended = error ? batch.map((set) => toFailed(set, error)) : await remover.removeBatch(folder, batch);
      for (const set of ended) outcomes.set(set.directory, set);
      outage = ended.find((set) => set.error?.code === 'storageUnavailable')?.error;
    }
  }
  return plan.sets.map((set) => outcomes.get(set.directory) ?? set);
}

class SetRemover {
  private readonly dependents: DependentFinder;
  /** The sets that have not been attempted yet, by directory. */
  private readonly pending: Map<string, CatalogSet>;
  private readonly deleted: string[] = [];
  private readonly removalsPerFullCheck: number;
  /** The result of the last check of all kept restore points. */
  private unreplaced = new Map<CatalogSet, string>();
  private removalsUntilFullCheck = 0;

  constructor(
    private readonly request: Removal,
    private readonly plan: PrunePlan,
    removed: readonly CatalogSet[],
  ) {
    this.dependents = new DependentFinder(request.reader.sets);
    this.pending = new Map(removed.map((set) => [set.directory, set]));
    this.removalsPerFullCheck = Math.ceil(
      new Set(plan.reliedOn.map(({ point }) => point.set)).size / checkedSetsPerRemoval,
    );
  }

  /** Checks some sets of a folder, removes them concurrently, and returns them with their outcomes. Never throws. */
  async removeBatch(folder: string, batch: readonly PrunedSet[]): Promise<PrunedSet[]> {
    const entries = batch.map(({ directory }) => this.pending.get(directory)!);
    const hasChainSet = entries.some(({ chainDepth }) => chainDepth !== undefined);
    const unreplaced = this.findUnreplacedSets(folder, entries);
    const siblings = hasChainSet ? this.dependents.readSiblings(folder, this.deleted) : Promise.resolve(new Map());
    await Promise.allSettled([unreplaced, siblings]);
    const cleared: ClearedSet[] = [];
    const outcomes: Promise<PrunedSet>[] = [];
    for (const [index, set] of batch.entries()) {
      const entry = entries[index]!;
      this.pending.delete(set.directory);
      try {
        const why = (await unreplaced).get(entry) ?? (await this.findObstacle(entry, await siblings, cleared));
        const own = { entry, isUnlisted: Promise.withResolvers<boolean>() };
        outcomes.push(why === undefined ? this.remove(set, own, [...cleared]) : Promise.resolve(toHeldBack(set, why)));
        if (why === undefined) cleared.push(own);
      } catch (error) {
        outcomes.push(this.classifyFailure(set, error));
      }
    }
    return await Promise.all(outcomes);
  }

  /**
   * Removes a set, but unlists it only after the increments that need it. Never throws.
   *
   * @param newer The sets of the batch whose removal has already started.
   */
  private async remove(set: PrunedSet, { entry, isUnlisted }: ClearedSet, newer: ClearedSet[]): Promise<PrunedSet> {
    const { directory, started } = entry;
    let why: string | undefined;
    const unlist: InOrder = async (step) => {
      why = describeDependents(await findListedDependents(entry, newer));
      if (why !== undefined) throw new BackupError('changedMeanwhile', why);
      await step();
      isUnlisted.resolve(true);
    };
    let result: PrunedSet;
    try {
      const outcome = await (this.request.remove?.(directory) ??
        locationOf(directory).deleteSet(directory, new Date(started), unlist));
      this.deleted.push(directory);
      result = { ...set, outcome: outcome ?? 'deleted' };
    } catch (error) {
      result = why === undefined ? await this.classifyFailure(set, error) : toHeldBack(set, why);
    }
    isUnlisted.resolve(result.outcome === 'deleted');
    return result;
  }

  /** Returns the set with the outcome of a check or removal that has thrown. */
  private async classifyFailure(set: PrunedSet, error: unknown): Promise<PrunedSet> {
    const { directory } = set;
    const { hasLocks } = traitsOf(directory);
    if (isCancelled(error) && !hasLocks) return set;
    // A concurrent prune may have deleted the set first.
    const mayOverlap = !hasLocks || this.request.locks.mayOverlap;
    const wasDeleted =
      mayOverlap &&
      !isStorageFailure(error) &&
      !(await locationOf(directory)
        .hasSet(directory)
        .catch(() => true));
    return wasDeleted ? { ...set, outcome: 'deleted' } : toFailed(set, toPlainError(error));
  }

  /** Returns the reason for keeping a set after all, or throws if it is in use. */
  private async findObstacle(
    { directory, chainDepth, started }: CatalogSet,
    siblings: Siblings,
    cleared: readonly ClearedSet[],
  ): Promise<string | undefined> {
    const { reader, operationLocations } = this.request;
    if (traitsOf(directory).hasLocks) await assertChangeable(directory);
    await assertNoOperationNeeds(directory, operationLocations);
    if (!(await reader.sets.confirm(directory)))
      throw new BackupError('changedMeanwhile', `${directory} has changed since the plan was created. Prune again.`);
    if (chainDepth === undefined) return undefined;
    // The plan lists increments before their parents. A parent is still needed if one was not removed, or is new.
    const remaining = new Map(siblings);
    for (const set of [directory, ...cleared.map(({ entry }) => entry.directory)]) remaining.delete(set);
    return await this.dependents.explainNeedAmong(remaining, directory, started);
  }

  /** Returns the sets of a batch whose replacements cannot be relied on now, with the reason. */
  private async findUnreplacedSets(folder: string, batch: readonly CatalogSet[]): Promise<Map<CatalogSet, string>> {
    const { checker, locks } = this.request;
    if (traitsOf(folder).hasLocks) {
      const obstacle = await locks.findObstacle();
      return new Map(obstacle === undefined ? [] : batch.map((set) => [set, obstacle]));
    }
    const { reliedOn } = this.plan;
    const options = { checksAgain: true };
    if (this.removalsUntilFullCheck < batch.length) {
      this.unreplaced = await checker.findUnreplacedSets(reliedOn, [...this.pending.values()], options);
      this.removalsUntilFullCheck = this.removalsPerFullCheck - batch.length;
      return this.unreplaced;
    }
    this.removalsUntilFullCheck -= batch.length;
    const justifying = new Set(selectJustifyingPoints(this.plan, batch, 1));
    const nearest = reliedOn.filter(({ point }) => justifying.has(point));
    return new Map([...this.unreplaced, ...(await checker.findUnreplacedSets(nearest, batch, options))]);
  }
}

/** Waits for the removals of the sets with increments that need a set, and returns the names of those that remain. */
async function findListedDependents({ started }: CatalogSet, newer: readonly ClearedSet[]): Promise<string[]> {
  const names: string[] = [];
  for (const { entry, isUnlisted } of newer) {
    const isDependent = entry.points.some(
      ({ parent }) => parent !== undefined && Date.parse(parent.started) === started,
    );
    if (isDependent && !(await isUnlisted.promise)) names.push(basename(entry.directory));
  }
  return names;
}

function toHeldBack(set: PrunedSet, why: string): PrunedSet {
  return { ...set, action: 'keep', why, isHeldBack: true };
}

function toFailed(set: PrunedSet, error: PlainError): PrunedSet {
  return { ...set, outcome: 'failed', error };
}
