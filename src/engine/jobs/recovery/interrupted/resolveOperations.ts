import type { Emit } from '../../../progress';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { Semaphore } from '../../../util/async/semaphore';
import type { UnfinishedOperation } from '../../journal/findOperations';
import type { OperationContext } from '../../run/operationContext';
import { TransferSlot } from '../../run/transferSlot';
import { withApi, type ServerTarget } from '../../server/withApi';
import { awaitAbandonedOperation } from './abandonedOperation';
import { findUnreachedStreams } from './findUnreachedStreams';
import type { ResolutionPlan } from './planResolution';
import type { ResolutionOutcome } from './resolutionOutcomes';
import { resolveOperation } from './resolveOperation';
import { warnOfFinishedStreams } from './warnOfFinishedStreams';

/** Returns a key that is equal for the operations that ran together. */
export function waveKeyOf({ wave, folder }: UnfinishedOperation): string {
  return wave ?? folder;
}

/** Watches the heartbeats of several operations together, so that their plans do not each wait. Leaves their errors to those plans. */
export async function watchHeartbeats(
  target: ServerTarget,
  operations: readonly UnfinishedOperation[],
  ctx: OperationContext,
): Promise<void> {
  if (operations.length < 2) return;
  await withApi(target, ctx.signal, (api) =>
    Promise.allSettled(operations.map((each) => awaitAbandonedOperation(api, each, ctx))),
  );
}

/**
 * Resolves operations on different streams in order. Those of one wave are independent and had room together, so the next
 * starts as soon as the previous one only waits for the server. Never throws.
 */
export async function resolveOperations(
  request: Parameters<typeof resolveOperation>[0],
  plans: readonly ResolutionPlan[],
  ctx: OperationContext,
): Promise<ResolutionOutcome[]> {
  const transfers = new Semaphore(1);
  let streamsDone = 0;
  const emit: Emit = (event) => {
    if (event.kind !== 'progress' || plans.length === 1) return ctx.emit(event);
    const counts = { streamsDone, streamsTotal: plans.length, fraction: streamsDone / plans.length };
    ctx.emit({ ...event, progress: { ...event.progress, ...counts } });
  };
  const resolve = async (plan: ResolutionPlan, shared: OperationContext): Promise<ResolutionOutcome> => {
    const { stream } = plan.operation;
    const changingStreams = plans.map(({ operation }) => operation.stream).filter((name) => name !== stream);
    const slot = new TransferSlot((isUrgent) => transfers.acquire(1, isUrgent));
    await slot.acquire();
    try {
      return {
        stream,
        result: await resolveOperation({ ...request, changingStreams }, plan, { ...shared, emit, slot }),
      };
    } catch (error) {
      return { stream, error };
    } finally {
      streamsDone += 1;
      slot.release();
    }
  };
  const finished = plans.flatMap(({ operation, isRollback }) => (isRollback ? [] : operation));
  const unreached = await findUnreachedStreams(request.safetyFolder, finished);
  const rolledBack = plans.flatMap(({ operation, isRollback }) => (isRollback ? operation : []));
  const warnings = await warnOfFinishedStreams(request.safetyFolder, rolledBack);
  const outcomes: ResolutionOutcome[] = [];
  const waves = Map.groupBy(plans, ({ operation }) => (request.parallel > 1 ? waveKeyOf(operation) : operation.folder));
  const resolveAll = async (shared: OperationContext) => {
    for (const wave of waves.values()) outcomes.push(...(await Promise.all(wave.map((plan) => resolve(plan, shared)))));
  };
  // A pool for each stream would keep a thread and a connection during each wait.
  await withWorkers(ctx, undefined, (pool) => pool.share(ctx, resolveAll));
  const last = outcomes.findLast((each) => 'result' in each);
  if (last !== undefined && unreached !== undefined) last.result = { ...last.result, unreached };
  if (last !== undefined && warnings.length > 0)
    last.result = { ...last.result, warnings: [...(last.result.warnings ?? []), ...warnings] };
  return outcomes;
}
