import { listLosingStreams } from '../configuration/plan/confirmations';
import { assertStaysEncrypted } from '../run/assertStaysEncrypted';
import type { OperationContext } from '../run/operationContext';
import type { PlannedStream, RestorePlan } from './plan/restorePlan';

/** Calls {@link assertStaysEncrypted} for the streams whose messages a plan saves before it changes them. */
export async function assertRestoreStaysEncrypted(
  { safetyFolder, backUpFirst = true }: { safetyFolder: string; backUpFirst?: boolean | undefined },
  { context, streams, configuration }: RestorePlan,
  ctx: OperationContext,
): Promise<void> {
  const updated = configuration && backUpFirst ? listLosingStreams(configuration) : [];
  const saved = [...streams.filter(isSavedFirst).map(({ name }) => name), ...updated];
  await assertStaysEncrypted({ context, streams: saved, location: safetyFolder, purpose: 'safetyBackup' }, ctx);
}

function isSavedFirst({ action, merge, keptBackups, emptyOriginal, unanswered }: PlannedStream): boolean {
  if (action === 'refused') return false;
  if (keptBackups !== undefined) return true;
  if (action === 'merge') return merge?.entries?.some((entry) => entry.action === 'overwrite') ?? true;
  return action === 'replace' && emptyOriginal === undefined && !unanswered;
}
