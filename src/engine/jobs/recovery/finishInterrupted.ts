import { isCancelled, messageOf } from '../../errors';
import { withWorkers } from '../../transfer/threads/workerPool';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { findOperations, type UnfinishedOperation } from '../journal/findOperations';
import { isFinishedByRepair } from '../journal/resolutionsOf';
import type { OperationContext } from '../run/operationContext';
import { withApi } from '../server/withApi';
import { awaitAbandonedOperation } from './interrupted/abandonedOperation';
import { describeResolution } from './interrupted/describeResolution';
import type { FinishedWork } from './interrupted/finishedWork';
import { planResolution, type ResolutionPlan, type ResolutionRequest } from './interrupted/planResolution';
import { reopenStreams } from './interrupted/reopenStreams';
import { resolveOperation } from './interrupted/resolveOperation';

/** A plan that changes a server. */
export interface Proposal {
  lines: string[];
  /** The streams that the plan changes. */
  streams: string[];
  /** The streams whose names the user must confirm. */
  toConfirm: string[];
  /** The streams that lose no message, such as those that are deleted only for a merge. */
  merged: string[];
}

interface FinishRequest extends Omit<ResolutionRequest, 'folder' | 'resolution'>, StreamSelection {
  dryRun?: boolean | undefined;
  approve(proposal: Proposal): Promise<void>;
}

/**
 * Finishes the interrupted merges and repairs of the selected streams, and reopens the streams whose record is elsewhere.
 * Removes no message. An operation that cannot be finished does not keep the other streams from being repaired.
 *
 * @param work Receives the outcome of each operation, so that the caller has it even if a later step throws.
 * @throws BackupError if the server cannot be read; `cancelled`.
 */
export async function finishInterrupted(
  request: FinishRequest,
  work: FinishedWork,
  ctx: OperationContext,
): Promise<void> {
  const approve = async (lines: string[], streams: string[], toConfirm: string[] = []) => {
    if (request.dryRun) work.preview.push(...lines);
    else await request.approve({ lines, streams, toConfirm, merged: toConfirm });
    return !request.dryRun;
  };
  for (const { stream, outcome, text } of await reopenStreams({ ...request, approve }, ctx)) {
    if (outcome === 'reopened') work.finished.push(text);
    else (outcome === 'reserved' ? work.reserved : work.obstacles).set(stream, { text });
  }
  const operations = (await findOperations(request.safetyFolder)).operations.filter(
    (each) =>
      each.context === request.settings.context && isStreamSelected(each.stream, request) && isFinishedByRepair(each),
  );
  const finishAll = async (ctx: OperationContext) => {
    for (const operation of operations) {
      const { stream } = operation;
      if (work.obstacles.has(stream)) continue;
      try {
        const plan = await planFinish(request, operation, ctx);
        const confirmed = plan.deletesStream ? [stream] : [];
        if (!(await approve(describeResolution(plan, request.settings.servers), [stream], confirmed))) continue;
        const { isResolved, restore, warnings = [] } = await resolveOperation({ ...request, confirmed }, plan, ctx);
        work.streams.push(...(restore?.streams ?? []));
        work.seconds += restore?.seconds ?? 0;
        if (isResolved)
          work.finished.push([`Resolved the interrupted operation on stream ${stream}.`, ...warnings].join(' '));
      } catch (error) {
        if (isCancelled(error)) throw error;
        work.obstacles.set(stream, { text: `${stream}: ${messageOf(error)}` });
      }
    }
  };
  if (operations.length < 2) return await finishAll(ctx);
  // The streams of an interrupted wave are all closed. Watch their heartbeats together, and leave any error to each one's plan.
  await withApi(request, ctx.signal, (api) =>
    Promise.allSettled(operations.map((each) => awaitAbandonedOperation(api, each, ctx))),
  );
  await withWorkers(ctx, 'restore', (pool) => pool.share(ctx, finishAll));
}

/** A stream that an interrupted repair has not deleted only needs its subjects, because the new plan covers it. */
async function planFinish(
  request: FinishRequest,
  { folder, kind }: UnfinishedOperation,
  ctx: OperationContext,
): Promise<ResolutionPlan> {
  const { merges, ...plan } = await planResolution({ ...request, folder, resolution: 'finish' }, ctx);
  if (kind === 'replace' && plan.original !== undefined) return { ...plan, deletesStream: false, warnings: [] };
  return { ...plan, ...(merges && { merges }) };
}
