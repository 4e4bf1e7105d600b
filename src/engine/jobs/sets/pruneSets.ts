import { dirname } from 'node:path';
import { Catalog } from '../../catalog/catalog';
import { ignoreUnreadable } from '../../catalog/catalogFolder';
import { CatalogReader } from '../../catalog/catalogReader';
import { type CatalogSet, type RestorePoint } from '../../catalog/restorePoint';
import type { PruneBackupsResult, PrunedSet } from '../../results/runResults';
import { traitsOf } from '../../storage/traits';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { groupBy } from '../../util/groupBy';
import type { OperationContext } from '../run/operationContext';
import { cleanUpAfterPrune } from './cleanUpAfterPrune';
import {
  findCatalogSets,
  planPruning,
  planPruningFromCatalogs,
  readCatalogs,
  type PrunePlan,
  type PruneRequest,
} from './planPruning';
import { PruneLocks } from './pruneLocks';
import { rehashRestorePoints } from './rehashRestorePoints';
import { removePrunedSets, type RemovalOptions } from './removePrunedSets';
import { ReplacementChecker, selectJustifyingPoints } from './replacementChecker';

/** Number of the newest kept restore points of each stream that a local prune hashes. */
const hashedNewestCount = 24;
const maxConcurrentSets = 8;

export interface PruneSetsRequest extends PruneRequest, RemovalOptions {
  /** Returns whether the user confirmed the removal of a set. Default: true for every set. */
  isConfirmed?: (directory: string) => boolean;
  /** The result of `planPruning`, if the caller has it. It only selects the folders to lock, so it may be out of date. */
  preview?: PrunedSet[];
}

/**
 * Removes the sets that a retention rule does not keep. First hashes the kept restore points that supersede those sets,
 * and keeps more sets if one of these restore points is damaged. Prunes of the same local folder run one after the
 * other, across all processes. {@link PruneLocks} describes the exception for a full disk.
 *
 * Prunes of a bucket can overlap. That is safe, because a set is only ever removed in favor of newer restore points,
 * and these are checked again between the removals.
 *
 * @throws BackupError `cancelled` or an error of the storage, before anything is removed
 */
export async function pruneSets(request: PruneSetsRequest, ctx: OperationContext): Promise<PruneBackupsResult> {
  const locks = new PruneLocks();
  const { reader = new CatalogReader() } = request;
  const checker = new ReplacementChecker(reader.sets, ctx.signal);
  try {
    return { sets: await prune({ ...request, reader, checker, locks }, ctx) };
  } finally {
    await locks.release();
  }
}

type PruneRun = PruneSetsRequest & { reader: CatalogReader; checker: ReplacementChecker; locks: PruneLocks };

async function prune(request: PruneRun, ctx: OperationContext): Promise<PrunedSet[]> {
  const { isConfirmed = () => true, preview = await planPruning(request, ctx.signal) } = request;
  const candidates = preview.filter(({ action, directory }) => action === 'remove' && isConfirmed(directory));
  const folders = [...new Set(candidates.map(({ directory }) => dirname(directory)))].sort();
  if (folders.length === 0) return preview;
  for (const folder of folders.filter((each) => traitsOf(each).hasLocks)) {
    const onWait = () => ctx.emit({ kind: 'message', level: 'info', text: `Waiting for another prune of ${folder}.` });
    await request.locks.lockFolder(folder, ctx.signal, onWait);
  }
  const shouldRemove = ({ action, directory }: PrunedSet) =>
    action === 'remove' && isConfirmed(directory) && folders.includes(dirname(directory));
  // The folders may have changed since the preview, or while this prune waited for a lock.
  const plan = await planWithVerifiedPoints(request, shouldRemove, ctx);
  throwIfAborted(ctx.signal, 'The prune');
  const sets = await removePrunedSets(request, plan, shouldRemove, ctx.signal);
  const removed = new Set(sets.filter(({ outcome = 'failed' }) => outcome !== 'failed').map((set) => set.directory));
  for (const catalog of plan.catalogs) await cleanUpAfterPrune(catalog, removed, request.reader);
  for (const set of removed) request.reader.sets.forget(set);
  await request.reader.sets.updateIndexes(ctx.signal, true);
  return sets;
}

/**
 * Plans the prune and hashes the kept restore points that supersede the removed ones, repeating until all are intact.
 * The sets of the hashed restore points stay read-locked.
 */
async function planWithVerifiedPoints(
  request: PruneRun,
  shouldRemove: (set: PrunedSet) => boolean,
  ctx: OperationContext,
): Promise<PrunePlan> {
  const hashed = new Set<RestorePoint>();
  let catalogs = await readCatalogs(request, ctx.signal);
  for (;;) {
    const plan = await planPruningFromCatalogs(request, catalogs, request.checker);
    const removed = findCatalogSets(plan, plan.sets.filter(shouldRemove));
    if (
      !(await confirmEntries(
        request.reader,
        removed,
        selectJustifyingPoints(plan.reliedOn, removed, catalogs, 1),
        ctx.signal,
      ))
    ) {
      catalogs = await readCatalogs(request, ctx.signal);
      continue;
    }
    const unhashed = selectJustifyingPoints(
      plan.reliedOn,
      removed,
      catalogs,
      request.rehashes ? Infinity : hashedNewestCount,
    ).filter((point) => !hashed.has(point) && (request.rehashes === true || !traitsOf(point.set.directory).isMetered));
    const bySet = groupBy(unhashed, ({ set }) => set.directory);
    for (const directory of bySet.keys()) await request.locks.lockSet(directory);
    const failed = await rehashRestorePoints(bySet, request, ctx);
    if (failed.length === 0) return plan;
    for (const point of unhashed) hashed.add(point);
    const rebuildWithDamage = ({ input }: Catalog) =>
      Catalog.build({ ...input, damaged: new Set([...input.damaged, ...failed]) });
    catalogs = await Promise.all(catalogs.map(rebuildWithDamage));
  }
}

/**
 * Compares the sets on which a prune rests with their manifests, because the index is only a cache.
 *
 * @returns False if the index was wrong, so that the plan must be created again.
 */
async function confirmEntries(
  { sets }: CatalogReader,
  removed: readonly CatalogSet[],
  justifying: readonly RestorePoint[],
  signal: AbortSignal,
): Promise<boolean> {
  const { corrections } = sets;
  const directories = new Set([...removed, ...justifying.map(({ set }) => set)].map(({ directory }) => directory));
  // An archived manifest cannot be compared. Such a set is not removed.
  await inParallel([...directories], maxConcurrentSets, async (set) => {
    throwIfAborted(signal, 'The prune');
    await sets.confirm(set).catch(ignoreUnreadable);
  });
  return corrections === sets.corrections;
}
