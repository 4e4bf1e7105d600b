import { basename, dirname } from 'node:path';
import { locationOf } from '../../../backupSet/location/locationOf';
import { recordAcceptances } from '../../../catalog/acceptResets';
import type { Catalog } from '../../../catalog/catalog';
import type { CatalogReader } from '../../../catalog/catalogReader';
import type { StreamFinding } from '../../../catalog/judgement/records';
import { missingReason } from '../../../catalog/judgement/streamReplay';
import { removeDrillFailures } from '../../../catalog/logs/drillLog';
import { appendToHistory, trimHistory } from '../../../catalog/logs/historyLog';
import { isLogNeeded } from '../../../catalog/retention/isLogNeeded';
import { traitsOf } from '../../../storage/address';
import { inParallel } from '../../../util/async/inParallel';
import { groupBy } from '../../../util/groupBy';

const maxConcurrentRequests = 16;

/**
 * Updates the catalog's files after a prune. Removing the backups between two restore points without a verdict can make
 * a stream appear to have been reset, so such apparent resets are recorded as accepted. Never throws.
 */
export async function cleanUpAfterPrune(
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
      verifications.trim(folder, kept),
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
  for (const [folder, group] of groupBy(sets, dirname)) {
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
