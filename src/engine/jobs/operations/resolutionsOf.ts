import type { UnfinishedOperation } from './record/findOperations';

export type Resolution = 'finish' | 'rollBack';

/** Returns the choices for an operation. A lost stream, or a deleted empty or damaged one, has no safety backup to roll back to. */
export function resolutionsOf({ original, isDeleted }: UnfinishedOperation): Resolution[] {
  return original === undefined || (isDeleted && original.savedIn === undefined) ? ['finish'] : ['rollBack', 'finish'];
}
