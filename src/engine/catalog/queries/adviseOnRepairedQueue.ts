import { mayBeDrainedRestore } from '../judgement/repairLosses';
import type { RestorePoint } from '../restorePoint';
import type { StreamSample } from '../streamSample';

/** The advice for a queue whose loss may have been repaired without a record, by the kind of that loss. */
export const repairedQueueAdvice = {
  reset: 'If you have already repaired this loss, accept it, because another repair would repeat finished jobs.',
  partialLoss: 'If you have already repaired this loss, ignore it, because another repair would repeat finished jobs.',
} as const;

/**
 * Returns the advice for a queue that may have been repaired from another location or through another address.
 *
 * @param before The restore point from before the loss.
 * @param state The stream's latest known state.
 */
export function adviseOnRepairedQueue(
  kind: keyof typeof repairedQueueAdvice,
  before: RestorePoint | undefined,
  state: StreamSample | undefined,
): string | undefined {
  return before?.sample && mayBeDrainedRestore(before.sample, state) ? repairedQueueAdvice[kind] : undefined;
}
