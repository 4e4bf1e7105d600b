import { encodeLiveSample } from '../../catalog/streamSample';
import { BackupError, fromPlainError, toPlainError, type PlainError } from '../../errors';
import type { Bucket } from '../../model';
import { assertWritable } from '../../nats/connection/readOnly';
import type { PlannedEntry, RestoredEntry } from '../../results/bucketResults';
import type { MergeReport, StreamRestoreResult } from '../../results/runResults';
import { withWorkers } from '../../transfer/threads/workerPool';
import { bucketOf } from '../../util/bucketNames';
import { countOf, joinFirstNames } from '../../util/text/format';
import type { BucketRun } from '../entries/bucketRun';
import { runEntryRestore } from '../entries/entryRestore';
import { withoutMessages, type OperationContext } from '../run/operationContext';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { withApi } from '../server/withApi';
import { statisticsOfState } from '../sets/verify/recordVerification';
import { findMissingEntries, runMergeTask } from './plan/merge/mergePlanning';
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
  if (planned.upload !== undefined) return await mergeStream(request, plan, planned, merge, ctx);
  const bucket = bucketOf(planned.name);
  const offer = offerSupersededEntries(planned.name, merge);
  if (planned.action === 'merge' && bucket !== undefined)
    return { ...(await mergeBucket(request, plan, { ...planned, merge }, bucket, ctx)), ...offer };
  // A loss of messages that have all expired or been superseded needs no repair.
  const unchanged = { before: merge.live, after: encodeLiveSample(merge.live), time: merge.plannedAt, isIntact: true };
  await recordStreamChanges(request, plan, buildMergeObservations(merge, unchanged));
  return {
    ...createNotRestoredResult(planned),
    merged: merge.report,
    ...offer,
    ...(planned.warnings.length > 0 && { warnings: planned.warnings }),
  };
}

/** Offers the backup's values, because the newer ones may only be the defaults that an application wrote after the loss. */
function offerSupersededEntries(stream: string, { report, options }: PlannedMerge): Pick<StreamRestoreResult, 'steps'> {
  if (report.unit === 'message' || report.omitted.superseded === 0) return {};
  const goal = `bring back a changed or deleted ${report.unit} of ${stream}`;
  return { steps: [{ kind: 'restoreEntries', stream, source: options.source.path, goal }] };
}

/** Replaces a stream with a merge of its safety backup, which has the messages that arrived after the plan too. */
async function mergeStream(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  { options, verified }: PlannedMerge,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { settings, parallel } = request;
  const stream = planned.name;
  let latest = planned;
  const update = async ({ folder }: SavedOriginal) => {
    await discardRestorePlan({ streams: [latest] });
    // The server has validated the configuration for the reviewed plan.
    const again = { ...options, settings, parallel, streams: [stream], confirmedDeletions: [], askServer: false };
    const current = await planRestore(
      { ...again, existing: 'merge', liveBackup: folder, verifiedSource: verified },
      ctx,
    );
    latest = current.streams[0]!;
    if (latest.error !== undefined) throw fromPlainError(latest.error);
    if (latest.action === 'merge') return { plan: current, planned: latest };
    if (!latest.exists)
      throw new BackupError('streamNotFound', `Stream ${stream} was deleted after its safety backup.`);
    throw new DeclinedReplacementError(
      'changedMeanwhile',
      `The backup no longer has any message that would return to stream ${stream}.`,
    );
  };
  const source = { stream, kind: 'merge' as const, reviewed: { plan, planned }, update };
  return await replaceWithArchive({ ...request, server: plan.server }, source, ctx).finally(() =>
    discardRestorePlan({ streams: [latest] }),
  );
}

/**
 * Writes the entries that a bucket lacks, while it stays in use. Then compares the bucket with the backup again, because an
 * entry whose write was rejected is no failure if a client has written a newer value.
 */
async function mergeBucket(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream & { merge: PlannedMerge },
  bucket: Bucket,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { settings } = request;
  const { name, merge, warnings } = planned;
  const { entries = [], options, source, report } = merge;
  const backup = options.source;
  const readLive = () => withApi({ settings }, ctx.signal, (api) => api.streamInfo(name));
  const { notComparedBecause: nothingRestored = '', ...initial } = createNotRestoredResult(planned);
  let merged: MergeReport | undefined;
  try {
    return await withWorkers(ctx, 'restore', async (pool): Promise<StreamRestoreResult> => {
      const before = await readLive();
      const run: BucketRun = {
        ...withoutMessages(ctx),
        runTask: (task) => runMergeTask(pool, task, source, ctx),
        open: () => backup,
      };
      const server = { ...plan.server, created: new Map([...plan.server.created, [name, merge.live.created]]) };
      const entryPlan = { request: { settings, bucket, source: backup.path, entries }, server, entries, warnings };
      const { entries: written, savedIn } = await runEntryRestore(entryPlan, request, run);
      merged = {
        ...report,
        returned: written.filter(({ outcome }) => outcome === 'restored').length,
        ...(savedIn !== undefined && { savedIn }),
      };
      const { entries: missing } = await findMissingEntries(
        { ...options, settings },
        { backup, pool },
        source,
        bucket,
        ctx,
      );
      const after = await readLive();
      const isIntact = missing.length === 0;
      const change = { before, after: encodeLiveSample(after), time: Date.now(), isIntact };
      await recordStreamChanges(request, plan, buildMergeObservations(merge, change));
      const actual = statisticsOfState(after.state);
      const result = { ...initial, merged, warnings, actual };
      if (isIntact) return { ...result, outcome: 'restored', compared: 'equal' };
      return { ...result, compared: 'differs', error: stillMissingError(bucket, report, missing, written) };
    });
  } catch (thrown) {
    const error = toPlainError(backup.toSourceError(thrown));
    const outcome = error.code === 'cancelled' ? 'cancelled' : 'failed';
    return {
      ...initial,
      outcome,
      error,
      notComparedBecause: merged ? error.message : nothingRestored,
      ...(merged && { merged }),
    };
  }
}

function stillMissingError(
  bucket: Bucket,
  { unit }: MergeReport,
  missing: readonly PlannedEntry[],
  written: readonly RestoredEntry[],
): PlainError {
  const names = joinFirstNames(
    missing.map(({ name }) => JSON.stringify(name)),
    5,
  );
  const cause =
    written.find(({ name }) => name === missing[0]?.name)?.error?.message ?? 'Check its limits, then merge it again.';
  const message = `Bucket ${bucket.name} still lacks ${countOf(missing.length, unit)} of its backup: ${names}. ${cause}`;
  return { code: 'restoredDiffers', message };
}
