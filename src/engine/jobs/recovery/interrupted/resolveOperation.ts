import { basename } from 'node:path';
import { BackupError } from '../../../errors';
import type { RemoveResult, RestoreResult } from '../../../results/runResults';
import { removeFromStreams } from '../../delete/removeFromStreams';
import {
  closeOperation,
  listPausedStreams,
  readInterruptedOperation,
  type UnfinishedOperation,
} from '../../journal/findOperations';
import { planRestore } from '../../restore/plan/planRestore';
import { restore } from '../../restore/restore';
import type { OperationContext } from '../../run/operationContext';
import { restoreOriginalSubjects } from '../../safety/intakePause';
import { omitStreamFromIdentity } from '../../server/knownServer';
import { withApi } from '../../server/withApi';
import { warnOfDeletedSequences } from './deletedSequences';
import { applyLimitReset } from './limitReset';
import { resetLimitsBeforeMerge, runMerges } from './mergeResolution';
import type { ResolutionPlan, ResolutionRequest } from './planResolution';
import { deleteLeftover } from './uploadLeftover';

export interface ResolutionResult {
  /**
   * Whether the operation was finished or rolled back. If false, the restore or deletion failed and the operation's
   * record is kept.
   */
  isResolved: boolean;
  restore?: RestoreResult;
  removal?: RemoveResult;
  /** Reused sequences of the deleted stream, and the safety backups of earlier attempts. Absent if there are none. */
  warnings?: string[];
}

/**
 * Finishes or rolls back an operation as planned, and removes its record. An existing stream of the same name is
 * replaced or deleted like any other, with its own safety backup.
 *
 * @param request.confirmed Must contain the stream's name if the plan deletes the stream or some of its messages.
 * @throws BackupError `confirmationRequired`, or the error that prevented restoring the subjects.
 */
export async function resolveOperation(
  request: Omit<ResolutionRequest, 'folder' | 'resolution'> & { confirmed: readonly string[] },
  plan: ResolutionPlan,
  ctx: OperationContext,
): Promise<ResolutionResult> {
  // Fails if another window has resolved the operation since it was planned.
  const operation = await readInterruptedOperation(plan.operation.folder);
  const { stream, server, folder } = operation;
  if (plan.deletesStream && !request.confirmed.includes(stream)) {
    const text = `Resolving this operation deletes stream ${stream}. Confirm the deletion by specifying the stream's name.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  const resolves = { id: basename(folder), hasOriginal: plan.original !== undefined };
  const target = { ...request, resolves, ...(plan.original && { server: plan.original.server }) };
  const removeLeftover = () =>
    deleteLeftover({ ...request, server: omitStreamFromIdentity(server, stream) }, stream, ctx);
  if (plan.merges?.hasLeftover === true) await removeLeftover();
  if (plan.original || plan.merges || plan.restore?.plan?.streams[0]?.replaces) {
    for (const { config, pausedSubject } of listPausedStreams(operation))
      await withApi(target, ctx.signal, (api) => restoreOriginalSubjects(api, config, pausedSubject));
  }
  const warnings: string[] = [];
  let result: ResolutionResult = { isResolved: true };
  if (plan.limitReset !== undefined) {
    await withApi(request, ctx.signal, (api) =>
      applyLimitReset(api, plan.operation, request.confirmed.includes(stream)),
    );
  } else if (plan.merges !== undefined) {
    if (operation.limits !== undefined)
      await withApi(request, ctx.signal, (api) => resetLimitsBeforeMerge(api, operation, request.safetyFolder));
    const merged = await runMerges({ ...request, resolves }, plan.merges.requests, ctx);
    result = { isResolved: merged.streams.every(({ error }) => error === undefined), restore: merged };
  } else if (plan.restore !== undefined) {
    const replaceRequest = { ...request, ...plan.restore.request, settings: request.settings, resolves };
    let restorePlan = plan.restore.plan;
    if (restorePlan === undefined) {
      await removeLeftover();
      // The user confirmed the deletion of the leftover only, not of a stream that has taken its name since.
      restorePlan = await planRestore({ ...plan.restore.request, existing: 'fail' }, ctx);
    }
    warnings.push(...warnOfDeletedSequences(replaceRequest, restorePlan));
    const restored = await restore(replaceRequest, restorePlan, ctx);
    result = { isResolved: restored.streams.every(({ outcome }) => outcome === 'restored'), restore: restored };
  } else if (plan.deletesStream) {
    const removeRequest = { ...target, streams: [stream], removal: { kind: 'stream' as const }, backUpFirst: true };
    const removal = await removeFromStreams(removeRequest, ctx);
    result = { isResolved: removal.streams.every(({ outcome }) => outcome === 'removed'), removal };
  }
  if (!result.isResolved) return result;
  await closeOperation(operation);
  if (plan.merges === undefined) warnings.push(...describeAttempts(operation));
  return { ...result, ...(warnings.length > 0 && { warnings }) };
}

/** Names the safety backups of streams that took the original's name. No other backup has their messages. */
function describeAttempts({ stream, original, attempts = [] }: UnfinishedOperation): string[] {
  return attempts
    .flatMap((attempt) => attempt.original?.savedIn ?? [])
    .filter((savedIn) => savedIn !== original?.savedIn)
    .map(
      (savedIn) =>
        `An earlier attempt to resolve this operation saved messages that stream ${stream} may no longer have. Its safety backup is ${savedIn}`,
    );
}
