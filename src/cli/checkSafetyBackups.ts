import {
  assertApplyStaysEncrypted,
  assertCanBackUpFirst,
  listLosingStreams,
  listNamesToConfirm,
  noSafetyBackupError,
  type ConfigurationPlan,
  type ConnectionSettings,
  type OperationContext,
} from '../engine';
import { assertUsableSafetyLocation } from './locations';
import { usageError, type Invocation } from './readArguments';

/**
 * Returns whether streams get a safety backup before a change of configuration deletes their messages.
 *
 * @throws BackupError `invalidOption`
 */
export function readBackUpFirst({ flags }: Invocation): boolean {
  if (flags['backup-first'] && flags['no-backup-first'])
    throw usageError('Use either --backup-first or --no-backup-first.');
  return flags['no-backup-first'] !== true;
}

/**
 * Checks that the safety backups of a configuration plan are possible, so that the user does not confirm it in vain.
 *
 * @throws BackupError with the step that proceeds without them, unless a recreation needs the same location.
 */
export async function checkSafetyBackups(
  invocation: Invocation,
  { settings, location }: { settings: ConnectionSettings; location: string },
  plan: ConfigurationPlan,
  ctx: OperationContext,
): Promise<void> {
  const checkLocation = () => assertUsableSafetyLocation(invocation, { location, context: settings.context }, false);
  if (listNamesToConfirm(plan, ['recreates']).length > 0) await checkLocation();
  const backUpFirst = readBackUpFirst(invocation);
  await assertApplyStaysEncrypted({ safetyFolder: location, backUpFirst }, plan, ctx);
  if (!backUpFirst || listLosingStreams(plan).length === 0) return;
  await assertCanBackUpFirst(settings, plan, ctx);
  await checkLocation().catch((thrown: unknown) => Promise.reject(noSafetyBackupError(thrown)));
}
