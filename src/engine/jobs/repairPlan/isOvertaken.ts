import type { PlainError } from '../../errors';

/** Returns whether a repair left a stream unchanged because an application created or used it first. It needs a new plan. */
export function isOvertaken({ error }: { error?: PlainError | undefined }): boolean {
  return error?.code === 'streamExists' || error?.code === 'streamNotEmpty' || error?.code === 'changedMeanwhile';
}
