import { BackupError, toBackupError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { RestoreResult, StreamRestoreResult } from '../../../results/runResults';
import { joinNames } from '../../../util/text/format';
import { findInterruptedUploads, type UnfinishedOperation } from '../../journal/findOperations';
import { removeRecord } from '../../journal/recordedOperation';
import { addMergeResult } from '../../restore/addMergeResult';
import { planRestore } from '../../restore/plan/planRestore';
import { createFailedResult, createRejectedStream, type RestoreRequest } from '../../restore/plan/restorePlan';
import { buildRollbackRequest } from '../../restore/replace/rollback';
import { restore } from '../../restore/restore';
import type { OperationContext } from '../../run/operationContext';
import type { SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { applyLimitReset, planLimitReset } from './limitReset';

/** The merges that resolve an interrupted merge. Each is planned only when the previous one has finished. */
export interface MergeResolution {
  requests: RestoreRequest[];
  /** Whether a leftover of the interrupted upload must be deleted first. */
  hasLeftover: boolean;
}

/**
 * Returns the merges that bring back what an interrupted merge has deleted, newest first. A replace would remove the
 * messages that a stream of that name has received since. If there is no such stream, the first merge is a restore.
 */
export function listSafetyMerges(
  request: SafetyBackupRequest,
  operation: UnfinishedOperation,
  nextSequence: RestoreRequest['nextSequence'],
): RestoreRequest[] {
  const folders = [operation, ...(operation.attempts ?? [])].flatMap(({ original }) => original?.savedIn ?? []);
  return [...new Set(folders)].reverse().map((folder) => ({
    ...buildRollbackRequest(request, folder, operation.stream),
    existing: 'merge',
    isDeletedOriginal: true,
    nextSequence,
  }));
}

/** Runs merges into one stream until one fails. */
export async function runMerges(
  target: SafetyBackupRequest,
  requests: readonly RestoreRequest[],
  ctx: OperationContext,
): Promise<RestoreResult> {
  const startTime = performance.now();
  const results: StreamRestoreResult[] = [];
  for (const request of requests) {
    // The plan of a merge transfers the live stream.
    await ctx.slot?.acquire();
    const merge = { ...request, settings: target.settings };
    try {
      results.push(...(await restore({ ...target, ...merge }, await planRestore(merge, ctx), ctx)).streams);
    } catch (thrown) {
      // Once the server has changed, the caller needs the result.
      const [first] = results;
      if (first === undefined) throw thrown;
      results.push(createFailedResult(createRejectedStream(first.restoredAs, toBackupError(thrown)), thrown));
    }
    if (results.at(-1)?.error !== undefined) break;
  }
  const streams = results.length > 0 ? [results.reduce(addMergeResult)] : [];
  return { streams, seconds: (performance.now() - startTime) / 1000 };
}

/**
 * Sets back the limits that the interrupted upload had relaxed, and removes their record. A merge would keep them.
 *
 * @throws BackupError `limitExceeded` if that would remove messages.
 */
export async function resetLimitsBeforeMerge(
  api: JetStreamApi,
  operation: UnfinishedOperation,
  location: string,
  ctx: OperationContext,
): Promise<void> {
  const { limits, removesMessages } = await planLimitReset(api, operation);
  if (removesMessages) {
    const fields = joinNames(limits.map(({ field, planned }) => `${field} ${planned}`));
    const text = `Stream ${operation.stream} has outgrown ${fields}, which the interrupted merge had lifted. Set the limit that it should have, then try again.`;
    throw new BackupError('limitExceeded', text);
  }
  await applyLimitReset(api, operation, false, ctx);
  for (const { stream, folder } of await findInterruptedUploads(location, operation.context))
    if (stream === operation.stream) await removeRecord(folder);
}
