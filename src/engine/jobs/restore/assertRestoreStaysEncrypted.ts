import { listLosingStreams } from '../configuration/plan/confirmations';
import { assertStaysEncrypted } from '../run/assertStaysEncrypted';
import type { OperationContext } from '../run/operationContext';
import { isSavedFirst, type RestorePlan } from './plan/restorePlan';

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
