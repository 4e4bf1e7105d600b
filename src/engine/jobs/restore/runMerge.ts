import { textOfWarning } from '../run/planNotes';
import { encodeLiveSample } from '../../catalog/streamSample';
import { BackupError, fromPlainError } from '../../errors';
import { assertWritable } from '../../nats/connection/readOnly';
import { stepsFieldOf } from '../../nextStep';
import type { StreamRestoreResult } from '../../results/runResults';
import { bucketOf } from '../../util/bucketNames';
import { countOf } from '../../util/text/format';
import type { OperationContext } from '../run/operationContext';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { mergeBucket } from './mergeBucket';
import { adviseOnUndeleted, countSuperseded, describeRenumbering } from './plan/merge/describeMerge';
import { withoutMirrorBackup } from './plan/merge/planWithMirrors';
import { planRestore } from './plan/planRestore';
import {
  createNotRestoredResult,
  discardRestorePlan,
  type PlannedMerge,
  type PlannedStream,
  type RestorePlan,
} from './plan/restorePlan';
import type { SavedOriginal } from './replace/backUpAndDelete';
import { DeclinedReplacementError, replaceWithArchive, type ReplaceRequest } from './replace/replaceStream';
import { buildMergeObservations } from './replace/restoreObservations';

/** Runs the planned merge of one stream or bucket. Call it while the plan's backups are in use. */
export async function runMerge(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  merge: PlannedMerge,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  assertWritable(request.settings);
  if (planned.upload !== undefined) {
    const result = await mergeStream(request, plan, planned, merge, ctx);
    const offer = result.merged && offerSupersededEntries(planned.name, { ...merge, report: result.merged });
    return { ...withUnplannedEffects(result, merge), ...stepsFieldOf([result, offer]) };
  }
  const bucket = bucketOf(planned.name);
  const offer = offerSupersededEntries(planned.name, merge);
  if (planned.action === 'merge' && bucket !== undefined)
    return withUndeleted({ ...(await mergeBucket(request, plan, { ...planned, merge }, bucket, ctx)), ...offer });
  // A loss of messages that have all expired or been superseded needs no repair.
  const unchanged = { before: merge.live, after: encodeLiveSample(merge.live), time: merge.plannedAt, isIntact: true };
  await recordStreamChanges(request, plan, buildMergeObservations(merge, unchanged));
  const warnings = planned.warnings.filter((each) => typeof each === 'string' || each.kind !== 'undeleted');
  return withUndeleted({
    ...createNotRestoredResult(planned),
    merged: merge.report,
    ...offer,
    ...(warnings.length > 0 && { warnings: warnings.map(textOfWarning) }),
  });
}

function withUndeleted(result: StreamRestoreResult): StreamRestoreResult {
  const bucket = bucketOf(result.restoredAs);
  const advice = bucket && result.merged ? adviseOnUndeleted(bucket, result.merged) : [];
  return advice.length === 0 ? result : { ...result, advice };
}

/** Reports the repeated deliveries and the new sequences that the plan did not show, because the stream was in use after it. */
function withUnplannedEffects(result: StreamRestoreResult, { report }: PlannedMerge): StreamRestoreResult {
  const { merged = report, advice = [] } = result;
  const repeats = `Its consumers receive ${countOf(merged.redelivered, 'message')} again. That is more than planned, because it was still in use.`;
  const texts = [
    ...(merged.redelivered > report.redelivered ? [repeats] : []),
    ...(describeRenumbering(report).length === 0 ? describeRenumbering(merged) : []),
  ];
  return texts.length === 0 ? result : { ...result, advice: [...advice, ...texts.map((text) => ({ text }))] };
}

/** Offers the backup's values, because the newer ones may only be the defaults that an application wrote after the loss. */
function offerSupersededEntries(stream: string, { report, options }: PlannedMerge): Pick<StreamRestoreResult, 'steps'> {
  const unit = report.supersededKeys === undefined ? report.unit : 'key';
  if (unit === 'message' || countSuperseded(report) === 0) return {};
  const goal = `bring back a changed or deleted ${unit} of ${stream}`;
  return { steps: [{ kind: 'restoreEntries', stream, source: options.source.path, goal }] };
}

/** Replaces a stream with a merge of its safety backup, which has the messages that arrived after the plan too. */
async function mergeStream(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  { options }: PlannedMerge,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { settings, parallel } = request;
  const stream = planned.name;
  let latest = planned;
  const update = async ({ folder }: SavedOriginal, shared: OperationContext) => {
    // The server has validated the configuration for the reviewed plan.
    const again = { ...options, settings, parallel, streams: [stream], confirmedDeletions: [], askServer: false };
    const current = await planRestore(
      {
        ...again,
        source: options.source.fork(),
        existing: 'merge',
        liveBackup: folder,
        earlierMerge: latest.merge?.written,
      },
      shared,
    );
    await discardRestorePlan({ streams: [withoutMirrorBackup(latest)] });
    latest = current.streams[0]!;
    if (latest.error !== undefined) throw fromPlainError(latest.error);
    const { fullReplicas } = planned;
    if (latest.action === 'merge')
      return { plan: current, planned: { ...latest, ...(fullReplicas && { fullReplicas }) } };
    if (!latest.exists)
      throw new BackupError('streamNotFound', `Stream ${stream} was deleted after its safety backup.`);
    throw new DeclinedReplacementError(
      'changedMeanwhile',
      `The backup no longer has any message that would return to stream ${stream}.`,
    );
  };
  const source = { stream, kind: 'merge' as const, reviewed: { plan, planned }, update };
  const result = await replaceWithArchive({ ...request, server: plan.server }, source, ctx).finally(() =>
    discardRestorePlan({ streams: [planned, latest] }),
  );
  // The messages that arrived after the plan can leave no room for those of the mirror.
  const shortfalls =
    latest === planned || result.error ? [] : (latest.advice ?? []).filter((each) => each.isIncomplete);
  if (shortfalls.length === 0) return result;
  return { ...result, advice: [...(result.advice ?? []), ...shortfalls], ...stepsFieldOf([result, ...shortfalls]) };
}
