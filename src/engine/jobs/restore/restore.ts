import { BackupError } from '../../errors';
import type { RunProgress } from '../../progress';
import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { pathExists } from '../../storage/storedFiles';
import type { OperationContext } from '../run/operationContext';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { omitStreamFromIdentity } from '../server/knownServer';
import type { LocalArchives } from '../source/fetchArchives';
import type { OpenedBackup } from '../source/openBackup';
import { findQueueObstacle } from './findQueueObstacle';
import { listRepairStages } from './plan/repairOrder';
import { addPlannedAdvice } from './addPlannedAdvice';
import { mergeKeptBackups } from './mergeKeptBackups';
import {
  createFailedResult,
  createNotRestoredResult,
  uploadsOf,
  type PlannedStream,
  type RestorePlan,
} from './plan/restorePlan';
import { recordRestore } from './recordRestore';
import { replaceStream, type ReplaceRequest } from './replace/replaceStream';
import { restoreMissingStream } from './replace/restoreMissingStream';
import { buildRestoreObservations } from './replace/restoreObservations';
import { runMerge } from './runMerge';
import { uploadStreams } from './upload/uploadStreams';
import { maxUnfinishedFraction, weightOf } from '../run/runMeter';

/**
 * Runs a restore plan. Each stream that the plan replaces is backed up, verified, deleted and then
 * restored from the plan's backup. If that restore fails, the stream is rolled back to its safety backup. At all times
 * the stream is either on the server or in a verified backup that the result names.
 *
 * Replaces only the streams whose names the request confirms in `confirmedDeletions`. A stream with `emptyOriginal` has no safety
 * backup, and needs no confirmation if it can be stopped from receiving messages.
 *
 * @throws BackupError if the run cannot start, in the same cases as {@link uploadStreams}.
 */
export async function restore(
  request: ReplaceRequest,
  plan: RestorePlan,
  ctx: OperationContext,
): Promise<RestoreResult> {
  try {
    // Hold the read locks throughout, because a backup may be the only copy of a stream that this run deletes.
    const run = async () => await executePlan(request, await withCurrentCopies(plan, ctx), ctx);
    return await whileReading(plan.backups, run, ctx.signal);
  } finally {
    for (const backup of plan.backups) await backup.close();
  }
}

/** Runs `body` inside `OpenedBackup.read` of every backup. */
function whileReading<T>(
  [first, ...others]: readonly OpenedBackup[],
  body: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  return first === undefined ? body() : first.read(() => whileReading(others, body, signal), signal);
}

async function executePlan(request: ReplaceRequest, plan: RestorePlan, ctx: OperationContext): Promise<RestoreResult> {
  const startTime = performance.now();
  const streams: StreamRestoreResult[] = [];
  let { server } = plan;
  // Any other plan is already in its order, in which origins precede the streams that mirror or source them.
  const stages = plan.isRepair ? listRepairStages(plan.streams) : [{ group: undefined, streams: plan.streams }];
  // The progress of a single upload covers the plan.
  const meter = stages.length > 1 || plan.streams.some(runsAlone) ? new PlanMeter(plan.streams) : undefined;
  const firstQueues = stages.find(({ group }) => group === 'queues');
  let postpone: ((queue: string) => BackupError) | undefined;
  for (const stage of stages) {
    if (stage === firstQueues)
      postpone = await findQueueObstacle({ ...request, server }, plan.streams, streams, ctx.signal);
    for (const batch of splitIntoBatches(stage.streams)) {
      const batchCtx = meter?.startBatch(batch, ctx) ?? ctx;
      const results = postpone
        ? failBatch(batch, postpone)
        : await runBatch(request, { ...plan, server }, batch, batchCtx).catch((thrown: unknown) => {
            // Once the server may have changed, the caller needs the result.
            if (streams.length === 0) throw thrown;
            return failBatch(batch, () => thrown);
          });
      streams.push(...results);
      for (const { restoredAs, replaced } of results)
        if (replaced !== undefined && replaced.now !== 'asItWas') server = omitStreamFromIdentity(server, restoredAs);
    }
  }
  const result = {
    streams: await addPlannedAdvice(streams, plan, request.safetyFolder),
    seconds: (performance.now() - startTime) / 1000,
  };
  await recordRestore(request, plan, result);
  return result;
}

function failBatch(batch: readonly PlannedStream[], errorOf: (stream: string) => unknown): StreamRestoreResult[] {
  return batch.map((each) =>
    each.action === 'skip' || each.action === 'refused'
      ? createNotRestoredResult(each)
      : createFailedResult(each, errorOf(each.name)),
  );
}

async function runBatch(
  request: ReplaceRequest,
  plan: RestorePlan,
  batch: PlannedStream[],
  ctx: OperationContext,
): Promise<StreamRestoreResult[]> {
  const [first] = batch;
  if (first !== undefined && runsAlone(first)) {
    if (first.keptBackups) {
      const run = async (part: RestorePlan) => (await restore(request, part, ctx)).streams[0]!;
      return [await mergeKeptBackups(request, plan, first, run, ctx)];
    }
    if (first.merge) return [await runMerge(request, plan, first, first.merge, ctx)];
    return [await (first.isClosed ? restoreMissingStream : replaceStream)(request, plan, first, ctx)];
  }
  // Take the time before the restore. These streams do not exist yet, so every backup of the restored streams will be newer.
  const time = Date.now();
  const { streams } = await uploadStreams(request, { ...plan, streams: batch }, ctx);
  await recordStreamChanges(request, plan, buildRestoreObservations(batch, streams, time));
  return streams;
}

/** Turns the progress of each step of a plan, such as a safety backup or an upload, into that of the whole plan. */
class PlanMeter {
  private readonly total: Workload;
  private started: Workload = { streams: 0, weight: 0 };
  private fraction = 0;

  constructor(streams: readonly PlannedStream[]) {
    this.total = measureWorkload(streams);
  }

  /** Returns the context for the next batch. All earlier batches count as done. */
  startBatch(batch: readonly PlannedStream[], ctx: OperationContext): OperationContext {
    const { started: done, total } = this;
    const { streams, weight } = measureWorkload(batch);
    this.started = { streams: done.streams + streams, weight: done.weight + weight };
    const isAlone = batch.some((planned) => planned.exists && runsAlone(planned));
    const toPlanProgress = ({ phase, fraction = 0, streamsDone, bytesPerSecond, active }: RunProgress): RunProgress => {
      // The safety backup is the first half of a replacement. Any other step, such as a rollback, holds the bar.
      const isUpload = phase === 'upload' || phase === 'recover';
      const halves = isUpload ? 1 + fraction : phase === 'backup' || phase === 'store' ? fraction : 0;
      const doneWeight = done.weight + weight * (isAlone ? halves / 2 : fraction);
      this.fraction = Math.min(maxUnfinishedFraction, Math.max(this.fraction, doneWeight / total.weight));
      return {
        phase,
        fraction: this.fraction,
        streamsDone: done.streams + (isUpload || !isAlone ? Math.min(streams, streamsDone) : 0),
        streamsTotal: total.streams,
        // The bytes of one step would contradict the percentage.
        bytes: 0,
        total: 0,
        bytesPerSecond,
        active,
      };
    };
    return {
      ...ctx,
      emit: (event) =>
        ctx.emit(event.kind === 'progress' ? { ...event, progress: toPlanProgress(event.progress) } : event),
    };
  }
}

interface Workload {
  streams: number;
  weight: number;
}

function measureWorkload(streams: readonly PlannedStream[]): Workload {
  const written = streams.filter((planned) => planned.action === 'restore' || runsAlone(planned));
  const weights = written.map(({ upload, merge }) =>
    weightOf(upload?.summary.archiveBytes ?? merge?.source.archiveBytes ?? 0),
  );
  return { streams: written.length, weight: weights.reduce((sum, weight) => sum + weight, 0) };
}

function runsAlone({ action, merge, isClosed, keptBackups }: PlannedStream): boolean {
  if (keptBackups !== undefined) return true;
  return (
    action === 'replace' || (action === 'restore' && isClosed === true) || (merge !== undefined && action !== 'refused')
  );
}

/**
 * Splits the streams into batches, in order. Each closed swap or merge is a separate batch, and consecutive other streams share
 * one.
 */
function splitIntoBatches(streams: readonly PlannedStream[]): PlannedStream[][] {
  const batches: PlannedStream[][] = [];
  for (const planned of streams) {
    const last = batches.at(-1);
    if (last?.[0] === undefined || runsAlone(last[0]) || runsAlone(planned)) batches.push([planned]);
    else last.push(planned);
  }
  return batches;
}

/**
 * Returns the plan with the current copies of its archives. A copy that has expired since the plan was created is
 * downloaded again before anything is changed, and must be the archive that was verified.
 *
 * @throws BackupError An error of a download; `changedMeanwhile` if an unpacked copy has expired.
 */
async function withCurrentCopies(plan: RestorePlan, ctx: OperationContext): Promise<RestorePlan> {
  let { streams } = plan;
  for (const backup of plan.backups) {
    const uploads = uploadsOf(streams).filter(({ source }) => backup.contains(source.archivePath));
    if (backup.packedFile !== undefined)
      for (const { source } of uploads) await assertStillUnpacked(source.archivePath);
    const copied = uploads.flatMap(({ source, download }) =>
      download === undefined ? [] : source.isIncrement === true ? source : { ...source, sha256: download.sha256 },
    );
    const archives = await backup.fetch(copied, ctx);
    streams = streams.map((planned) => withCurrentCopy(planned, archives));
  }
  return { ...plan, streams };
}

async function assertStillUnpacked(path: string): Promise<void> {
  if (await pathExists(path)) return;
  const text = `Nothing was restored, because the unpacked copy of the backup (${path}) has expired. Create the plan again.`;
  throw new BackupError('changedMeanwhile', text);
}

function withCurrentCopy(planned: PlannedStream, archives: LocalArchives): PlannedStream {
  const { upload } = planned;
  const copy = archives.copyOf(upload?.source.archivePath);
  if (upload?.download === undefined || copy === undefined) return planned;
  const { path, sha256, identity, combined } = copy;
  // Combining the same archives again gives the same content, but not the same bytes.
  const content = combined && { sha256, summary: { ...upload.summary, archiveBytes: combined.summary.archiveBytes } };
  return { ...planned, upload: { ...upload, ...content, download: { path, sha256 }, identity } };
}
