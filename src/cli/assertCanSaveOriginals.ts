import {
  assertRestoreStaysEncrypted,
  BackupError,
  isBackupError,
  type OperationContext,
  type PlainError,
  type RestorePlan,
} from '../engine';
import { assertUsableSafetyLocation, findSafetyLocationProblem } from './locations';
import type { Invocation } from './readArguments';

/**
 * Checks that the existing streams that a plan changes can be saved in the safety location. Its error also names a missing key, so that one
 * more run is enough.
 *
 * @throws BackupError `invalidOption`
 */
export async function assertCanSaveOriginals(
  invocation: Invocation,
  request: Parameters<typeof assertRestoreStaysEncrypted>[0],
  plan: RestorePlan,
  ctx: OperationContext,
): Promise<void> {
  const existing = plan.streams.filter(
    ({ action, keptBackups }) => action !== 'skip' && action !== 'refused' && (action !== 'restore' || keptBackups),
  );
  if (existing.length === 0) return;
  // Replacing an empty stream stores only a temporary record, for which the default folder is enough.
  const keepsNothing = existing.every(
    ({ emptyOriginal, merge, keptBackups }) =>
      !keptBackups && (emptyOriginal !== undefined || merge?.entries?.every(({ action }) => action !== 'overwrite')),
  );
  const target = { location: request.safetyFolder, context: plan.context };
  const problem = await assertUsableSafetyLocation(invocation, target, keepsNothing).catch((error: unknown) => error);
  if (!isBackupError(problem)) return;
  const other = await assertRestoreStaysEncrypted(request, plan, ctx).catch((error: unknown) => error);
  if (!isBackupError(other) || other.option !== 'allowUnencrypted') throw problem;
  const advice = ctx.plaintextPolicy?.advise('safetyBackup') ?? '';
  throw new BackupError(problem.code, `${problem.message} The safety backup would also be unencrypted. ${advice}`);
}

/** Returns the line about the safety location that a run would need next, once it has the key that it has lacked for an existing stream. */
export async function describeNextObstacle(
  invocation: Invocation,
  target: { location: string; context: string },
  existing: readonly { error?: PlainError | undefined }[],
): Promise<string[]> {
  if (!existing.some(({ error }) => error?.code === 'keyRequired')) return [];
  const problem = await findSafetyLocationProblem(invocation, target, false);
  return problem === undefined ? [] : [`The run also needs a folder for its safety backups, but ${problem}`];
}
