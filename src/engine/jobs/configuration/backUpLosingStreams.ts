import { removeSet } from '../../backupSet/write/removeSet';
import { BackupError, isBackupError, isCancelled, toPlainError } from '../../errors';
import type { ConnectionSettings, JsonObject } from '../../model';
import { assertMaySnapshot, dryRunStream } from '../../nats/api/dryRun';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { serverRules } from '../../nats/api/serverRules';
import { formatFirstNames } from '../../util/text/format';
import { assertStaysEncrypted } from '../run/assertStaysEncrypted';
import type { OperationContext } from '../run/operationContext';
import { assertKeyAvailable } from '../safety/assertKeyAvailable';
import { createSafetyBackup } from '../safety/createSafetyBackup';
import { withApi } from '../server/withApi';
import { listLosingStreams, listNamesToConfirm } from './plan/confirmations';
import type { ApplyRequest, ConfigurationPlan } from './plan/plan';

/**
 * Takes a safety backup of each stream, and returns their folders by stream. If one fails, removes the others.
 *
 * @throws BackupError `cancelled`, or an error of {@link noSafetyBackupError}.
 */
export async function backUpLosingStreams(
  { settings, safety }: ApplyRequest,
  streams: readonly string[],
  ctx: OperationContext,
): Promise<Map<string, string>> {
  const backups = new Map<string, string>();
  try {
    for (const stream of streams) {
      if (safety === undefined)
        throw new BackupError('internal', `Stream ${stream} has no folder for its safety backup.`);
      backups.set(stream, await createSafetyBackup({ ...safety, settings }, stream, 'update', ctx));
    }
    return backups;
  } catch (thrown) {
    for (const folder of backups.values()) await removeSet(folder).catch(() => undefined);
    throw noSafetyBackupError(thrown, 'The plan was not applied.');
  }
}

/**
 * Checks what can be known of a plan's safety backups without taking them: the storage of the streams, the permission and the
 * private key. Changes nothing.
 *
 * @throws BackupError `cancelled`, or an error of {@link noSafetyBackupError}.
 */
export async function assertCanBackUpFirst(
  settings: ConnectionSettings,
  plan: ConfigurationPlan,
  ctx: OperationContext,
): Promise<void> {
  const streams = listLosingStreams(plan);
  const [first] = streams;
  if (first === undefined) return;
  const unsavable = listUnsavableStreams(plan);
  if (unsavable.length > 0) {
    const advice = unsavable.length < streams.length ? ' To back up the others, apply those streams separately.' : '';
    const text = `Memory streams have no safety backup before nats-server 2.15, because those servers cannot restore messages into memory: ${formatFirstNames(unsavable, 3)}.${advice}`;
    throw noSafetyBackupError(new BackupError('notSupported', text), 'Nothing was changed.');
  }
  const denial = await withApi({ settings }, ctx.signal, (api) => findDeniedSnapshot(api, streams));
  if (denial !== undefined) throw noSafetyBackupError(denial, 'Nothing was changed.');
  // The key is last, so that `keyRequired` means that a prompt for it removes the only obstacle.
  await assertKeyAvailable(first, ctx).catch((thrown: unknown) => Promise.reject(noSafetyBackupError(thrown)));
}

/** Calls {@link assertStaysEncrypted} for the streams that get a safety backup when a plan is applied. */
export async function assertApplyStaysEncrypted(
  { safetyFolder, backUpFirst = true }: { safetyFolder: string; backUpFirst?: boolean | undefined },
  plan: ConfigurationPlan,
  ctx: OperationContext,
): Promise<void> {
  const streams = [...listNamesToConfirm(plan, ['recreates']), ...(backUpFirst ? listLosingStreams(plan) : [])];
  await assertStaysEncrypted({ context: plan.context, streams, location: safetyFolder, purpose: 'safetyBackup' }, ctx);
}

/** Returns the streams that lose messages and cannot be backed up first: memory streams before 2.15. */
export function listUnsavableStreams(plan: ConfigurationPlan): string[] {
  if (serverRules(plan.serverVersion).supportsMemorySnapshots) return [];
  const isInMemory = ({ live, liveStream = live }: Partial<Record<'live' | 'liveStream', JsonObject | undefined>>) =>
    liveStream?.['storage'] === 'memory';
  return listLosingStreams({
    items: plan.items.filter(isInMemory),
    deletions: (plan.deletions ?? []).filter(isInMemory),
  });
}

/** Adds the way to proceed without a safety backup to the error that prevents one. Leaves a cancellation without advice. */
export function noSafetyBackupError(thrown: unknown, opening?: string): BackupError {
  const error = toPlainError(thrown);
  const text = opening === undefined ? error.message : `${opening} ${error.message}`;
  if (isCancelled(thrown)) return new BackupError(error.code, text, { cause: thrown });
  const steps = [...(error.steps ?? []), { kind: 'repeatWithoutBackup' as const }];
  return new BackupError(error.code, text, { ...error, option: 'backupFirst', steps, cause: thrown });
}

async function findDeniedSnapshot(api: JetStreamApi, streams: readonly string[]): Promise<BackupError | undefined> {
  for (const name of streams) {
    const denial = await orDenial(assertMaySnapshot(api, name));
    if (denial === undefined) continue;
    // A user who cannot change streams only checks the plan for another user, whose permissions are unknown.
    return isBackupError(await orDenial(dryRunStream(api, { name }))) ? undefined : denial;
  }
  return undefined;
}
