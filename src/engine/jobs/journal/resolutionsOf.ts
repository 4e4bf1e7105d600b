import type { UnfinishedOperation } from './findOperations';

export type Resolution = 'finish' | 'rollBack';

/** Returns the choices for an operation. A lost stream, or a deleted empty or damaged one, has no safety backup to roll back to. */
export function resolutionsOf({ kind, original, replacement, isDeleted }: UnfinishedOperation): Resolution[] {
  // A rollback to a point in time restores its own safety backup, so it has nothing to finish until that exists.
  if (kind === 'replace' && replacement === undefined) return ['rollBack'];
  return original === undefined || (isDeleted && original.savedIn === undefined) ? ['finish'] : ['rollBack', 'finish'];
}

/** Returns whether finishing an operation is a merge, which removes no message. A repair finishes such an operation. */
export function isFinishedByRepair({ kind, isRepair, isRecreation }: UnfinishedOperation): boolean {
  return kind === 'merge' || isRepair === true || isRecreation === true;
}

/** Returns whether an abandoned operation may have left its stream missing or closed to publishers. */
export function mayHaveLeftStreamClosed({ kind, isRunning, isDeleted }: UnfinishedOperation): boolean {
  return !isRunning && kind !== 'restore' && !(kind === 'delete' && isDeleted);
}
