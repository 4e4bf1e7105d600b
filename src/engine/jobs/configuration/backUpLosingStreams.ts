import { BackupError, toPlainError } from '../../errors';
import type { OperationContext } from '../run/operationContext';
import { createSafetyBackup } from '../safety/createSafetyBackup';
import { listLosingStreams, listUnsavableStreams, type ApplyRequest, type ConfigurationPlan } from './plan/plan';

/** Takes the requested safety backups, and returns their folders by stream. */
export async function backUpLosingStreams(
  { settings, confirmed, safety, backUpFirst }: ApplyRequest,
  plan: ConfigurationPlan,
  ctx: OperationContext,
): Promise<Map<string, string>> {
  const backups = new Map<string, string>();
  if (!backUpFirst || safety === undefined) return backups;
  const [unsavable] = listUnsavableStreams(plan);
  if (unsavable !== undefined) {
    const text = `The plan was not applied, because memory stream ${unsavable} cannot be backed up before nats-server 2.15. Apply it separately, without a backup.`;
    throw new BackupError('notSupported', text);
  }
  for (const stream of listLosingStreams(plan).filter((name) => confirmed.includes(name))) {
    try {
      backups.set(stream, await createSafetyBackup({ ...safety, settings }, stream, 'update', ctx));
    } catch (thrown) {
      const error = toPlainError(thrown);
      throw new BackupError(error.code, `The plan was not applied. ${error.message}`, { ...error, cause: thrown });
    }
  }
  return backups;
}
