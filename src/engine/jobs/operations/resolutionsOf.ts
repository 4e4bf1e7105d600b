import type { UnfinishedOperation } from './record/findOperations';

export type Resolution = 'finish' | 'rollBack';

/** Returns the choices for an operation. A lost stream has no safety backup to roll back to. */
export function resolutionsOf({ original }: UnfinishedOperation): Resolution[] {
  return original === undefined ? ['finish'] : ['rollBack', 'finish'];
}
