import { basename, dirname } from 'node:path';
import { locationOf } from '../../../backupSet/location/locationOf';
import { recordAcceptances } from '../../../catalog/acceptResets';
import { Catalog } from '../../../catalog/catalog';
import { CatalogReader } from '../../../catalog/catalogReader';
import type { StreamFinding } from '../../../catalog/judgement/records';
import { missingReason } from '../../../catalog/judgement/streamReplay';
import { removeDrillFailures } from '../../../catalog/logs/drillLog';
import { appendToHistory, trimHistory } from '../../../catalog/logs/historyLog';
import { type CatalogSet, type RestorePoint } from '../../../catalog/restorePoint';
import { isLogNeeded } from '../../../catalog/retention/isLogNeeded';
import { isCancelled } from '../../../errors';
import type { PruneBackupsResult, PrunedSet } from '../../../results/runResults';
import { traitsOf } from '../../../storage/address';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import type { OperationContext } from '../../run/operationContext';
import {
  createPrunePlan,
  findCatalogSets,
  isPlanCurrent,
  listPlannedSets,
  planPruningFromCatalogs,
  type PrunePlan,
  type PruneRequest,
} from './planPruning';
import { PruneLocks } from './pruneLocks';
import { reduceSets } from './reduceSets';
import { rehashRestorePoints } from './rehashRestorePoints';
import { removePrunedSets, type RemovalOptions } from './removePrunedSets';
import { ReplacementChecker, selectJustifyingPoints } from './replacementChecker';

/** Number of the newest kept restore points of each stream that a local prune hashes. */
const hashedNewestCount = 24;
const maxConcurrentSets = 8;

export interface PruneSetsRequest extends PruneRequest, RemovalOptions {
  /** Returns whether the user confirmed the removal or reduction of a set. Default: true for every set. */
  isConfirmed?: (directory: string) => boolean;
  /** A plan from the same reader, if the caller has one. It may be out of date. */
  preview?: PrunePlan;
}

/**
 * Removes the sets that a retention rule does not keep. First hashes the kept restore points that supersede those sets,
 * and keeps more sets if one of these restore points is damaged. Prunes of the same local folder run one after the
 * other, across all processes. {@link PruneLocks} describes the exception for a full disk.
 *
 * A set that only last copies need is reduced afterward, so that a slow or failing reduction never delays a removal.
 *
 * Prunes of a bucket can overlap. That is safe, because a set is only ever removed in favor of newer restore points,
 * and these are checked again before each batch of removals.
 *
 * @throws BackupError `cancelled` or an error of the storage, before anything is removed
 */
export async function pruneSets(request: PruneSetsRequest, ctx: OperationContext): Promise<PruneBackupsResult> {
  const locks = new PruneLocks();
  const { reader = new CatalogReader() } = request;
  const checker = new ReplacementChecker(reader.sets, ctx.signal);
  try {
    return { sets: await pruneAndReduce({ ...request, reader, checker, locks }, ctx) };
  } finally {
    await locks.release();
  }
}

type PruneRun = PruneSetsRequest & { reader: CatalogReader; checker: ReplacementChecker; locks: PruneLocks };

async function pruneAndReduce(request: PruneRun, ctx: OperationContext): Promise<PrunedSet[]> {
  const { isConfirmed = () => true, preview = await createPrunePlan(request, ctx.signal) } = request;
  const planned = listPlannedSets(preview);
  const candidates = planned.filter(({ action, directory }) => action !== 'keep' && isConfirmed(directory));
  const folders = [...new Set(candidates.map(({ directory }) => dirname(directory)))].sort();
  if (folders.length === 0) return planned;
  for (const folder of folders) {
    const onWait = () => ctx.emit({ kind: 'message', level: 'info', text: `Waiting for another prune of ${folder}.` });
    await request.locks.lockFolder(folder, { signal: ctx.signal, onWait });
  }
  const isSelected = (directory: string) => isConfirmed(directory) && folders.includes(dirname(directory));
  const { plan, sets } = await prune(request, preview, isSelected, ctx);
  const outcomes = new Map(listPlannedSets({ ...plan, sets }).map((set) => [set.directory, set]));
  const parts = plan.reductions.parts.filter(([{ directory }]) => isSelected(directory));
  if (parts.length === 0 || ctx.signal.aborted) return [...outcomes.values()];
  const reduced = await reduceSets(parts, ctx);
  const pending = new Set([...parts.map(([set]) => set), ...plan.reductions.freed].map(({ directory }) => directory));
  await request.locks.releaseSets();
  const isPending = (directory: string) => pending.has(directory) && isSelected(directory);
  const second = await prune(request, undefined, isPending, ctx).catch(skipIfCanceled);
  const current = new Map(second?.sets.map((set) => [set.directory, set]));
  for (const directory of pending) {
    const set = outcomes.get(directory)!;
    const reduction = reduced.get(directory);
    // A set that the second plan lacks was deleted by a concurrent prune.
    const { action, why, outcome, error } = current.get(directory) ?? {
      ...set,
      ...(second && { outcome: 'deleted' as const }),
    };
    const written = reduction && 'reducedTo' in reduction && reduction;
    const reason = reduction && 'problem' in reduction ? reduction.problem : why;
    outcomes.set(
      directory,
      action === 'keep' && isSelected(directory)
        ? { ...set, ...written, action, why: reason, isHeldBack: true }
        : { ...set, ...written, ...(outcome && { outcome }), ...(error && { error }) },
    );
  }
  return [...outcomes.values()];
}

function skipIfCanceled(error: unknown): undefined {
  if (!isCancelled(error)) throw error;
}

/** Removes the selected sets that the rule does not keep. Returns the plan that it has used, and its sets with their outcomes. */
async function prune(
  request: PruneRun,
  preview: PrunePlan | undefined,
  isSelected: (directory: string) => boolean,
  ctx: OperationContext,
): Promise<{ plan: PrunePlan; sets: PrunedSet[] }> {
  const shouldRemove = ({ action, directory }: PrunedSet) => action === 'remove' && isSelected(directory);
  // The folders may have changed since the preview, or while this prune waited for a lock.
  const isCurrent = preview !== undefined && (await isPlanCurrent(preview, request, ctx.signal));
  const current = isCurrent ? preview : await createPrunePlan(request, ctx.signal);
  const plan = await planWithVerifiedPoints(current, request, shouldRemove, ctx);
  throwIfAborted(ctx.signal, 'The prune');
  const sets = await removePrunedSets(request, plan, shouldRemove, ctx.signal);
  const removed = new Set(sets.filter(({ outcome = 'failed' }) => outcome !== 'failed').map((set) => set.directory));
  for (const catalog of plan.catalogs) await cleanUpAfterPrune(catalog, removed, request.reader);
  for (const set of removed) request.reader.sets.forget(set);
  await request.reader.sets.indexes.updateAll(ctx.signal, true);
  return { plan, sets };
}

/**
 * Hashes the kept restore points that supersede the removed ones, and plans again until all are intact. The sets of the
 * hashed restore points stay read-locked.
 */
async function planWithVerifiedPoints(
  first: PrunePlan,
  request: PruneRun,
  shouldRemove: (set: PrunedSet) => boolean,
  ctx: OperationContext,
): Promise<PrunePlan> {
  const { rehashes = false, reader, checker, locks } = request;
  const hashed = new Set<RestorePoint>();
  for (let plan = first; ;) {
    const removed = findCatalogSets(plan, plan.sets.filter(shouldRemove));
    if (!(await confirmEntries(reader, removed, selectJustifyingPoints(plan, removed, 1), ctx.signal))) {
      // The new plan does not know which files could not be read.
      hashed.clear();
      plan = await createPrunePlan(request, ctx.signal);
      continue;
    }
    const unhashed = selectJustifyingPoints(plan, removed, rehashes ? Infinity : hashedNewestCount).filter(
      (point) => !hashed.has(point) && (rehashes || !traitsOf(point.set.directory).isMetered),
    );
    const bySet = Map.groupBy(unhashed, ({ set }) => set.directory);
    for (const directory of bySet.keys()) await locks.lockSet(directory);
    const failed = await rehashRestorePoints(bySet, request, ctx);
    if (failed.length === 0) return plan;
    for (const point of unhashed) hashed.add(point);
    const rebuildWithDamage = ({ input }: Catalog) =>
      Catalog.build({ ...input, damaged: new Set([...input.damaged, ...failed]) });
    plan = await planPruningFromCatalogs(request, await Promise.all(plan.catalogs.map(rebuildWithDamage)), checker);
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
  await inParallel([...directories], maxConcurrentSets, async (set) => {
    throwIfAborted(signal, 'The prune');
    await sets.confirm(set);
  });
  return corrections === sets.corrections;
}

const maxConcurrentRequests = 16;

/**
 * Updates the catalog's files after a prune. Removing the backups between two restore points without a verdict can make
 * a stream appear to have been reset, so such apparent resets are recorded as accepted. Never throws.
 */
async function cleanUpAfterPrune(
  catalog: Catalog,
  removed: ReadonlySet<string>,
  { verifications }: CatalogReader,
): Promise<void> {
  const { context, sets } = catalog.input;
  const folders = new Set(sets.filter((set) => removed.has(set.directory)).map((set) => dirname(set.directory)));
  if (folders.size === 0) return;
  const after = await catalog.withoutSets(new Set([...removed, ...(await findVanishedSets(catalog, removed))]));
  const protectedPoints = new Set(
    [...catalog.histories.values()].flatMap(({ resets }) => resets.flatMap(({ earlierPoints }) => earlierPoints)),
  );
  const apparentResets = [...after.histories.values()].flatMap(({ resets }) =>
    resets.filter(({ earlierPoints }) => !earlierPoints.some((point) => protectedPoints.has(point))),
  );
  await recordAcceptances(context, apparentResets).catch(() => undefined);
  const findings = listForgottenDeletions(catalog, after);
  for (const folder of folders) await appendToHistory(folder, context, { findings }).catch(() => undefined);
  const failedSets = new Set([...catalog.input.drillFailures.keys()].map(({ set }) => set));
  await removeDrillFailures([...failedSets], after.input.sets);
  const kept = new Set(after.input.sets.map(({ directory }) => directory));
  for (const folder of folders)
    await Promise.all([
      trimHistory(folder, context, (log, writtenAt) => isLogNeeded(after, folder, log, writtenAt)),
      verifications.trim(folder, kept, removed),
    ]);
}

/**
 * Returns the deletions that only removed sets had shown. Without a record, each prune would make such a deletion seem
 * more recent, and `keepDeletedDays` would never pass.
 */
export function listForgottenDeletions(before: Catalog, after: Catalog): StreamFinding[] {
  return [...after.histories].flatMap(([stream, { missingSince, points }]): StreamFinding[] => {
    const seenAt = before.histories.get(stream)?.missingSince;
    if (seenAt === undefined || seenAt === missingSince) return [];
    return [{ stream, kind: 'deleted', lastSeen: points.at(-1)?.time ?? 0, seenAt, reason: missingReason }];
  });
}

/** Returns the unlocked sets that another process, such as a concurrent prune, has removed. */
async function findVanishedSets({ input }: Catalog, removed: ReadonlySet<string>): Promise<string[]> {
  const sets = input.sets
    .map(({ directory }) => directory)
    .filter((set) => !traitsOf(set).hasLocks && !removed.has(set));
  const vanished: string[] = [];
  // Only the comparison of sets without a verdict depends on the sets between them.
  if (input.sets.every(({ safety, verdict }) => safety !== undefined || verdict?.since !== undefined)) return vanished;
  for (const [folder, group] of Map.groupBy(sets, dirname)) {
    const location = locationOf(folder);
    const findVanished = async () => {
      const surveyed = await location.surveySets(
        folder,
        group.map((set) => basename(set)),
        {},
      );
      await inParallel(group, maxConcurrentRequests, async (set) => {
        const presence = surveyed.get(basename(set));
        if (presence === undefined ? !(await location.hasSet(set)) : typeof presence === 'string') vanished.push(set);
      });
    };
    await findVanished().catch(() => undefined);
  }
  return vanished;
}
