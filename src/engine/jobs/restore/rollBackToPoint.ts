import type { BackupError } from '../../errors';
import { assertWritable } from '../../nats/connection/readOnly';
import type { RestoreResult } from '../../results/runResults';
import { countOf } from '../../util/text/format';
import type { OperationContext } from '../run/operationContext';
import { discardRestorePlan } from './plan/restorePlan';
import {
  checkLiveStream,
  planCut,
  type PlannedCut,
  type PointInTimePlan,
  type PointInTimeRequest,
} from './planPointInTime';
import { recordRestore } from './recordRestore';
import type { SavedOriginal } from './replace/backUpAndDelete';
import { DeclinedReplacementError, notConfirmedError, replaceWithArchive } from './replace/replaceStream';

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
  const update = async ({ folder, isPaused }: SavedOriginal) => {
    await discardCut();
    cut = await planCut(target, folder, isPaused, ctx);
    if (cut.summary.dropped > maxDropped) throw moreMessagesError(stream, cut.summary.dropped - maxDropped);
    return cut;
  };
  const replace = { ...target, existing: 'replace' as const, overrides: {}, confirmedDeletions: [stream] };
  const result = await replaceWithArchive(replace, { stream, kind: 'replace', update }, ctx).finally(discardCut);
  const outcome = { streams: [result], seconds: (performance.now() - startTime) / 1000 };
  if (cut !== undefined && result.replaced?.now !== 'asItWas') await recordRestore(request, cut.plan, outcome);
  const summary = cut?.summary;
  const hasGrown = summary !== undefined && summary.dropped > maxDropped;
  return {
    ...outcome,
    ...(hasGrown && { newPlan: { ...summary, server: target.server, isGrowing: true } }),
  };
}

function moreMessagesError(stream: string, count: number): BackupError {
  const text = `Rolling back stream ${stream} would now drop ${countOf(count, 'more message')} than were confirmed.`;
  return new DeclinedReplacementError(
    'changedMeanwhile',
    `${text} Stop the clients that publish to it or allow more, then try again.`,
  );
}
