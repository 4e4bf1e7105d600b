/**
 * An interrupted upload can leave a name or a partial stream in a cluster. Neither can be backed up (2.15.2 reports
 * "stream assignment not present in clustered mode"), so an ordinary replace cannot remove it.
 */
import { fromPlainError, toBackupError } from '../../../errors';
import { withoutEvents, type OperationContext } from '../../run/operationContext';
import { withApi, type ServerTarget } from '../../server/withApi';
import { describeRestoreLeftover } from '../risks/restoreLeftovers';
import { cleanUpRestore } from './cleanUpRestore';

/** Returns the plan's warning if a stream is the leftover of an interrupted upload. Changes nothing. */
export async function describeLeftover(
  target: ServerTarget,
  stream: string,
  ctx: OperationContext,
): Promise<string | undefined> {
  try {
    const left = (await runRestoreCleanup(target, stream, [], ctx))?.left;
    const warning = `The data left by the interrupted upload will be deleted without a safety backup.`;
    return left && `${warning} ${describeRestoreLeftover(stream, left)}`;
  } catch (error) {
    // Without permission to subscribe to uploads, a leftover cannot be distinguished from a restore in progress.
    if (toBackupError(error).code === 'permissionDenied') return undefined;
    throw error;
  }
}

/** Deletes a stream if it is still the leftover of an interrupted upload. */
export async function deleteLeftover(target: ServerTarget, stream: string, ctx: OperationContext): Promise<void> {
  const result = await withApi(target, ctx.signal, () => runRestoreCleanup(target, stream, [stream], ctx));
  if (result?.error !== undefined) throw fromPlainError(result.error);
}

async function runRestoreCleanup(
  { settings }: ServerTarget,
  stream: string,
  confirmed: string[],
  ctx: OperationContext,
) {
  return (await cleanUpRestore({ settings, streams: [stream], confirmed }, withoutEvents(ctx))).streams[0];
}
