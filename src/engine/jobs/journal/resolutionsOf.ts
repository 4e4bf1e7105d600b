import type { UnfinishedOperation } from './findOperations';

export type Resolution = 'finish' | 'rollBack';

/** Returns the choices for an operation. A lost stream, or a deleted empty or damaged one, has no safety backup to roll back to. */
export function resolutionsOf({ kind, original, replacement, isDeleted }: UnfinishedOperation): Resolution[] {
  // A rollback to a point in time restores its own safety backup, so it has nothing to finish until that exists.
  if (kind === 'replace' && replacement === undefined) return ['rollBack'];
  return original === undefined || (isDeleted && original.savedIn === undefined) ? ['finish'] : ['rollBack', 'finish'];
}
