import { dirname } from 'node:path';
import type { Catalog } from '../catalog';
import type { HistoryLog } from '../judgement/records';
import type { CatalogSet } from '../restorePoint';

/**
 * Returns whether a file of a folder's history log has an entry that the folder's sets cannot replace. Each stream is
 * decided separately, so that a set that is kept for one stream does not preserve the entries of all.
 *
 * @param writtenAt Time in the file's name, in milliseconds since 1970. The clock of its writer may have been behind.
 */
export function isLogNeeded(catalog: Catalog, folder: string, log: HistoryLog, writtenAt: number): boolean {
  const entries = [
    ...log.observations,
    ...log.acceptances.map(({ stream, through, seenAt = through }) => ({ stream, time: seenAt })),
    ...log.findings.map(({ stream, seenAt }) => ({ stream, time: seenAt })),
  ];
  return entries.some(({ stream, time }) => !isSuperseded(catalog, folder, stream, Math.max(time, writtenAt)));
}

function isSuperseded(catalog: Catalog, folder: string, stream: string, time: number): boolean {
  const isLater = ({ directory, started }: CatalogSet) => started > time && dirname(directory) === folder;
  const points = catalog.histories.get(stream)?.points ?? [];
  if (points.every(({ set }) => set.started > time)) return catalog.regularSets.some(isLater);
  // A backup that was compared with all earlier ones repeats what still matters.
  const first = points.find(({ set }) => set.safety === undefined)?.time ?? -Infinity;
  return points.some(
    (point) =>
      isLater(point.set) &&
      point.sample !== undefined &&
      (point.set.verdict?.since ?? Infinity) <= Math.min(first, time) &&
      catalog.isGood(point),
  );
}
