import type { BackupCondition } from '../../results/runResults';
import type { Catalog } from '../catalog';
import type { CatalogSet, RestorePoint } from '../restorePoint';

const worstFirst = ['damaged', 'future', 'archived', 'unverified', 'incomplete'] as const;

export function conditionOf(catalog: Catalog, point: RestorePoint): BackupCondition {
  if (catalog.isDamaged(point)) return 'damaged';
  if (catalog.isFuture(point.set)) return 'future';
  if (catalog.listArchivedSets(point).length > 0) return 'archived';
  if (!point.wasVerified) return 'unverified';
  return point.isComplete && !point.wasNotCompared && point.lostSequences === undefined ? 'good' : 'incomplete';
}

/** Returns the worst condition of a set's restore points. A set that lacks a requested stream is at best incomplete. */
export function conditionOfSet(catalog: Catalog, { points, failures, mayLackStreams }: CatalogSet): BackupCondition {
  const conditions = new Set(points.map((point) => conditionOf(catalog, point)));
  if (failures.size > 0 || mayLackStreams) conditions.add('incomplete');
  return worstFirst.find((each) => conditions.has(each)) ?? 'good';
}
