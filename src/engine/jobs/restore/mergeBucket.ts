import { textOfWarning } from '../run/planNotes';
import { encodeLiveSample } from '../../catalog/streamSample';
import { toPlainError, type PlainError } from '../../errors';
import type { Bucket } from '../../model';
import type { PlannedEntry, RestoredEntry } from '../../results/bucketResults';
import type { MergeReport, StreamRestoreResult } from '../../results/runResults';
import { withWorkers } from '../../transfer/threads/workerPool';
import { countOf, joinFirstNames } from '../../util/text/format';
import type { BucketRun } from '../entries/bucketRun';
import { runEntryRestore } from '../entries/entryRestore';
import { withoutMessages, type OperationContext } from '../run/operationContext';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { withApi } from '../server/withApi';
import { statisticsOfState } from '../sets/verify/archiveStatistics';
import { findMissingEntries, runMergeTask } from './plan/merge/mergePlanning';
import { createNotRestoredResult, type PlannedMerge, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';
import { buildMergeObservations } from './replace/restoreObservations';

/**
 * Writes the entries that a bucket lacks, while it stays in use. Then compares the bucket with the backup again, because an
 * entry whose write was rejected is no failure if a client has written a newer value.
 */
export async function mergeBucket(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream & { merge: PlannedMerge },
  bucket: Bucket,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { settings } = request;
  const { name, merge } = planned;
  const warnings = planned.warnings.map(textOfWarning);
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
      const { entries: results, savedIn } = await runEntryRestore(entryPlan, request, run);
      const written = [...results];
      const restored = new Set(written.flatMap(({ name: key, outcome }) => (outcome === 'restored' ? key : [])));
      const deletedNames = report.deletedNames?.filter((key) => restored.has(key));
      merged = {
        ...report,
        returned: restored.size - (deletedNames?.length ?? 0),
        ...(deletedNames && { deletedNames }),
        ...(savedIn !== undefined && { savedIn }),
      };
      const { entries: missing, report: remainder } = await findMissingEntries(
        { ...options, settings },
        { backup, pool },
        merge,
        bucket,
        ctx,
      );
      // A client may have written or deleted one of these entries since the plan.
      merged.undeletedNames = remainder.undeletedNames ?? [];
      const after = await readLive();
      const isIntact = missing.length === 0;
      const change = { before, after: encodeLiveSample(after), time: Date.now(), isIntact };
      await recordStreamChanges(
        request,
        plan,
        buildMergeObservations({ ...merge, report: { ...report, undeletedNames: merged.undeletedNames } }, change),
      );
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
