import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import type { SafetyBackupRequest } from '../delete/createSafetyBackup';
import { buildRollbackRequest } from '../delete/rollback';
import { planRestore } from '../restore/plan/planRestore';
import type { RestoreRequest } from '../restore/plan/restorePlan';
import { restore } from '../restore/restore';
import type { OperationContext } from '../run/operationContext';
import type { UnfinishedOperation } from './record/findOperations';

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
export function listSafetyMerges(request: SafetyBackupRequest, operation: UnfinishedOperation): RestoreRequest[] {
  const folders = [operation, ...(operation.attempts ?? [])].flatMap(({ original }) => original?.savedIn ?? []);
  return [...new Set(folders)]
    .reverse()
    .map((folder) => ({ ...buildRollbackRequest(request, folder, operation.stream), existing: 'merge' }));
}

/** Runs merges into one stream until one fails. Returns the result of that one, or else of the last that changed the stream. */
export async function runMerges(
  target: SafetyBackupRequest,
  requests: readonly RestoreRequest[],
  ctx: OperationContext,
): Promise<RestoreResult> {
  const startTime = performance.now();
  let last: StreamRestoreResult | undefined;
  for (const request of requests) {
    const merge = { ...request, settings: target.settings };
    const [result] = (await restore({ ...target, ...merge }, await planRestore(merge, ctx), ctx)).streams;
    if (last === undefined || result?.outcome !== 'skipped') last = result;
    if (result?.error !== undefined) break;
  }
  return { streams: last ? [last] : [], seconds: (performance.now() - startTime) / 1000 };
}
