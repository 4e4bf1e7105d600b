import { isCancelled, messageOf } from '../../errors';
import { withWorkers } from '../../transfer/threads/workerPool';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { findOperations, type UnfinishedOperation } from '../journal/findOperations';
import { isFinishedByRepair } from '../journal/resolutionsOf';
import type { OperationContext } from '../run/operationContext';
import { describeResolution } from './interrupted/describeResolution';
import type { FinishedWork } from './interrupted/finishedWork';
import { planResolution, type ResolutionPlan, type ResolutionRequest } from './interrupted/planResolution';
import { reopenStreams, type ReopeningStep } from './interrupted/reopenStreams';
import { resolveOperations, watchHeartbeats, waveKeyOf } from './interrupted/resolveOperations';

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

/** The plan of one recorded operation, or the steps for all operations that have no record. */
export type InterruptedWork = { plan: ResolutionPlan } | { steps: ReopeningStep[] };

interface FinishRequest extends Omit<ResolutionRequest, 'folder' | 'resolution'>, StreamSelection {
  dryRun?: boolean | undefined;
  approve(proposal: Proposal, interrupted: InterruptedWork): Promise<void>;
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
  const approve = async (lines: string[], streams: string[], interrupted: InterruptedWork) => {
    const toConfirm = 'plan' in interrupted ? listDeletedStreams([interrupted.plan]) : [];
    if (request.dryRun) work.preview.push(...lines);
    else await request.approve({ lines, streams, toConfirm, merged: toConfirm }, interrupted);
    return !request.dryRun;
  };
  const reopened = await reopenStreams(
    { ...request, approve: (lines, streams, steps) => approve(lines, streams, { steps }) },
    ctx,
  );
  for (const { stream, outcome, text, isIncomplete } of reopened) {
    if (outcome === 'discarded') work.discarded.push(stream);
    else if (outcome === 'reopened' && !isIncomplete) work.finished.push(text);
    else (outcome === 'reserved' ? work.reserved : work.obstacles).set(stream, { text });
  }
  const operations = (await findOperations(request.safetyFolder)).operations.filter(
    (each) =>
      each.context === request.settings.context && isStreamSelected(each.stream, request) && isFinishedByRepair(each),
  );
  const finishAll = async (ctx: OperationContext) => {
    for (const wave of Map.groupBy(operations, waveKeyOf).values()) {
      const approved: ResolutionPlan[] = [];
      for (const operation of wave.filter(({ stream }) => !work.obstacles.has(stream))) {
        try {
          const plan = await planFinish(request, operation, ctx);
          const lines = describeResolution(plan, request.settings.servers);
          if (await approve(lines, [operation.stream], { plan })) approved.push(plan);
        } catch (error) {
          addObstacle(work, operation.stream, error);
        }
      }
      await finishApproved(request, approved, work, ctx);
    }
  };
  if (operations.length < 2) return await finishAll(ctx);
  await watchHeartbeats(request, operations, ctx);
  await withWorkers(ctx, 'restore', (pool) => pool.share(ctx, finishAll));
}

async function finishApproved(
  request: FinishRequest,
  plans: readonly ResolutionPlan[],
  work: FinishedWork,
  ctx: OperationContext,
): Promise<void> {
  const startTime = performance.now();
  const outcomes = await resolveOperations({ ...request, confirmed: listDeletedStreams(plans) }, plans, ctx);
  if (plans.length > 0) work.seconds += (performance.now() - startTime) / 1000;
  for (const { stream, result } of outcomes.filter((each) => 'result' in each)) {
    const { isResolved, isIncomplete, restore, warnings = [], unreached } = result;
    work.streams.push(...(restore?.streams ?? []));
    const text = [`Resolved the interrupted operation on stream ${stream}.`, ...warnings].join(' ');
    if (isIncomplete) work.obstacles.set(stream, { text });
    else if (isResolved) work.finished.push(text);
    // A repair continues with the streams of an interrupted repair, but not with those of a merge.
    if (unreached?.steps.some(({ kind }) => kind !== 'repair')) work.unreached.push(unreached);
  }
  for (const { stream, error } of outcomes.filter((each) => 'error' in each)) addObstacle(work, stream, error);
}

function listDeletedStreams(plans: readonly ResolutionPlan[]): string[] {
  return plans.filter(({ deletesStream }) => deletesStream).map(({ operation }) => operation.stream);
}

/** @throws The error, if it is a cancellation. */
function addObstacle(work: FinishedWork, stream: string, error: unknown): void {
  if (isCancelled(error)) throw error;
  work.obstacles.set(stream, { text: `${stream}: ${messageOf(error)}` });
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
