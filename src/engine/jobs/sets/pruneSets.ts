import { dirname } from 'node:path';
import { Catalog } from '../../catalog/catalog';
import { CatalogReader } from '../../catalog/catalogReader';
import type { RestorePoint } from '../../catalog/restorePoint';
import type { PruneBackupsResult, PrunedSet } from '../../results/runResults';
import { traitsOf } from '../../storage/traits';
import { throwIfAborted } from '../../util/async/abort';
import { groupBy } from '../../util/groupBy';
import type { OperationContext } from '../run/operationContext';
import { cleanUpAfterPrune } from './cleanUpAfterPrune';
import {
  findCatalogSets,
  planPruningFromCatalogs,
  readCatalogs,
  type PrunePlan,
  type PruneRequest,
} from './planPruning';
import { PruneLocks } from './pruneLocks';
import { rehashRestorePoints } from './rehashRestorePoints';
import { removePrunedSets, type RemovalOptions } from './removePrunedSets';
import { findReplacementPoints, ReplacementChecker } from './replacementChecker';

export interface PruneSetsRequest extends PruneRequest, RemovalOptions {
  /** Returns whether the user confirmed the removal of a set. Default: true for every set. */
  isConfirmed?: (directory: string) => boolean;
}

/**
 * Removes the sets that a retention rule does not keep. First hashes the kept restore points that supersede those sets,
 * and keeps more sets if one of these restore points is damaged. Prunes of the same local folder run one after the
 * other, across all processes. {@link PruneLocks} describes the exception for a full disk.
 *
 * Prunes of a bucket can overlap. That is safe, because a set is only ever removed in favor of newer restore points,
 * and these are checked again immediately before each removal.
 *
 * @throws BackupError `cancelled` or an error of the storage, before anything is removed
 */
export async function pruneSets(request: PruneSetsRequest, ctx: OperationContext): Promise<PruneBackupsResult> {
  const locks = new PruneLocks();
  const { reader = new CatalogReader() } = request;
  const checker = new ReplacementChecker(reader.verifications, ctx.signal);
  try {
    return { sets: await prune({ ...request, reader, checker, locks }, ctx) };
  } finally {
    await locks.release();
  }
}

type PruneRun = PruneSetsRequest & { reader: CatalogReader; checker: ReplacementChecker; locks: PruneLocks };

async function prune(request: PruneRun, ctx: OperationContext): Promise<PrunedSet[]> {
  const preview = await planPruningFromCatalogs(request, await readCatalogs(request, ctx.signal), request.checker);
  const { isConfirmed = () => true } = request;
  const candidates = preview.sets.filter(({ action, directory }) => action === 'remove' && isConfirmed(directory));
  const folders = [...new Set(candidates.map(({ directory }) => dirname(directory)))].sort();
  if (folders.length === 0) return preview.sets;
  for (const folder of folders.filter((each) => traitsOf(each).hasLocks)) {
    const onWait = () => ctx.emit({ kind: 'message', level: 'info', text: `Waiting for another prune of ${folder}.` });
    await request.locks.lockFolder(folder, ctx.signal, onWait);
  }
  const shouldRemove = ({ action, directory }: PrunedSet) =>
    action === 'remove' && isConfirmed(directory) && folders.includes(dirname(directory));
  // A local folder may have changed while this prune waited for its lock.
  const catalogs = folders.some((each) => traitsOf(each).hasLocks)
    ? await readCatalogs(request, ctx.signal)
    : preview.catalogs;
  const plan = await planWithVerifiedPoints(request, catalogs, shouldRemove, ctx);
  throwIfAborted(ctx.signal, 'The prune');
  const sets = await removePrunedSets(request, plan, shouldRemove, ctx.signal);
  const removed = new Set(sets.filter(({ outcome = 'failed' }) => outcome !== 'failed').map((set) => set.directory));
  for (const catalog of plan.catalogs) await cleanUpAfterPrune(catalog, removed, request.reader);
  return sets;
}

/**
 * Plans the prune and hashes the kept restore points that supersede the removed ones, repeating until all are intact.
 * The sets of the hashed restore points stay read-locked.
 */
async function planWithVerifiedPoints(
  request: PruneRun,
  initialCatalogs: Catalog[],
  shouldRemove: (set: PrunedSet) => boolean,
  ctx: OperationContext,
): Promise<PrunePlan> {
  const hashed = new Set<RestorePoint>();
  let catalogs = initialCatalogs;
  for (;;) {
    const plan = await planPruningFromCatalogs(request, catalogs, request.checker);
    const unhashed = findReplacementPoints(plan.reliedOn, findCatalogSets(plan, plan.sets.filter(shouldRemove)))
      .map(({ point }) => point)
      .filter((point) => !hashed.has(point) && (request.rehashes === true || !traitsOf(point.set.directory).isMetered));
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
