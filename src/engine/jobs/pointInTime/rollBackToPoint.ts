import { BackupError, toBackupError } from '../../errors';
import { assertWritable } from '../../nats/connection/readOnly';
import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { countOf } from '../../util/text/countOf';
import { backUpAndDelete, discardSafetyBackup, type SavedStream } from '../delete/backUpAndDelete';
import { SafeDeletion } from '../delete/safeDeletion';
import { withApi } from '../delete/withApi';
import { createStabilityCheck } from '../replace/createStabilityCheck';
import {
  buildReplacement,
  notConfirmedError,
  reportFailedDeletion,
  restoreDeletedStream,
} from '../replace/replaceStream';
import { probePlacement } from '../restore/plan/probePlacement';
import { createRejectedStream, discardRestorePlan } from '../restore/plan/restorePlan';
import type { OperationContext } from '../run/operationContext';
import {
  checkLiveStream,
  DeclinedCutError,
  planCut,
  type PlannedCut,
  type PointInTimePlan,
  type PointInTimeRequest,
} from './planPointInTime';
import { ReplacementSpace } from '../replace/replacementSpace';

export interface RollBackRequest extends PointInTimeRequest {
  /** Names that the user confirmed. Must contain the stream's name. */
  confirmed: readonly string[];
  /** Number of messages that the user agreed to drop. Default: all messages after the point. */
  maxDropped?: number;
}

export interface RollBackResult extends RestoreResult {
  /** The plan to confirm again, if the safety backup had more than `maxDropped` messages to drop. Nothing was changed. */
  newPlan?: PointInTimePlan;
}

/**
 * Rolls a live stream back to a point in time: creates a safety backup, deletes the stream, and restores that backup up
 * to the point. The dropped messages remain in the safety backup.
 *
 * @throws BackupError if the stream is not confirmed or cannot be rolled back. Later failures are in the result.
 */
export async function rollBackToPoint(request: RollBackRequest, ctx: OperationContext): Promise<RollBackResult> {
  const { stream, maxDropped = Infinity } = request;
  const startTime = performance.now();
  assertWritable(request.settings);
  if (!request.confirmed.includes(stream)) throw notConfirmedError(stream);
  const target = { ...request, server: await checkLiveStream(request, ctx.signal) };
  let cut: PlannedCut | undefined;
  const discardCut = () => discardRestorePlan({ streams: cut === undefined ? [] : [cut.planned] });
  const awaitStableCluster = createStabilityCheck(target, ctx);
  const space = new ReplacementSpace(target, stream, ctx);
  const planReplacement = async ({ folder, rollback, isPaused }: SavedStream) => {
    await discardCut();
    cut = await planCut(target, folder, isPaused, ctx);
    const { plan, planned, summary } = cut;
    if (summary.dropped > maxDropped) throw moreMessagesError(stream, summary.dropped - maxDropped);
    await awaitStableCluster(planned, isPaused);
    if (planned.needsPlacementProbe === true) await withApi(target, ctx.signal, (api) => probePlacement(api, planned));
    await space.checkSafetyBackup(planned, rollback);
    return buildReplacement(plan, planned);
  };
  const deletion = new SafeDeletion(target, stream, 'replace', ctx);
  const toResult = (result: StreamRestoreResult) => ({
    streams: [result],
    seconds: (performance.now() - startTime) / 1000,
  });
  try {
    await space.checkEstimate();
    await backUpAndDelete(deletion, { planReplacement });
  } catch (thrown) {
    await discardCut();
    // After any other failure, the server may have lost the stream, so its backup is kept.
    if (thrown instanceof DeclinedCutError) await discardSafetyBackup(deletion);
    const failed = reportFailedDeletion(
      deletion,
      createRejectedStream(stream, toBackupError(thrown)),
      thrown,
      ctx.emit,
    );
    const summary = cut?.summary;
    const hasGrown = summary !== undefined && summary.dropped > maxDropped;
    return {
      ...toResult(failed),
      ...(hasGrown && { newPlan: { ...summary, server: target.server, isGrowing: true } }),
    };
  }
  if (cut === undefined) throw new BackupError('internal', `Stream ${stream} was deleted without a plan.`);
  const plan = { ...cut.plan, server: target.server };
  return toResult(await restoreDeletedStream(cut.request, plan, cut.planned, deletion, ctx).finally(discardCut));
}

function moreMessagesError(stream: string, count: number): BackupError {
  const text = `Rolling back stream ${stream} would now drop ${countOf(count, 'more message')} than were confirmed.`;
  return new DeclinedCutError(
    'changedMeanwhile',
    `${text} Stop the clients that publish to it or allow more, then try again.`,
  );
}
