import { BackupError } from '../../errors';
import { assertWritable } from '../../nats/connection/readOnly';
import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { pathExists } from '../../storage/storedFiles';
import { withWorkers } from '../../transfer/threads/workerPool';
import { groupBy } from '../../util/groupBy';
import type { OperationContext } from '../run/operationContext';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { omitStreamFromIdentity, type KnownServer } from '../server/knownServer';
import { reuseConnections } from '../server/reuseConnections';
import type { LocalArchives } from '../source/fetchArchives';
import type { OpenedBackup } from '../source/openBackup';
import { addPlannedAdvice } from './addPlannedAdvice';
import { mergeKeptBackups } from './mergeKeptBackups';
import { listRepairStages, type RepairStage } from './plan/repairOrder';
import {
  createFailedResult,
  createNotRestoredResult,
  needsOwnOperation,
  uploadsOf,
  type PlannedStream,
  type RestorePlan,
} from './plan/restorePlan';
import { PlanMeter } from './planMeter';
import { recordRestore } from './recordRestore';
import { findPostponedFollowers, findQueueObstacle } from './repairObstacles';
import { replaceStream, type ReplaceRequest } from './replace/replaceStream';
import { restoreMissingStream } from './replace/restoreMissingStream';
import { buildRestoreObservations } from './replace/restoreObservations';
import { runMerge } from './runMerge';
import { canJoinWave, runWave, waveLimits } from './runWave';
import { uploadStreams } from './upload/uploadStreams';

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
  const repairStarted = request.repairStarted ?? (plan.isRepair && new Date().toISOString());
  try {
    // Hold the read locks throughout, because a backup may be the only copy of a stream that this run deletes.
    const run = async () => await executePlan({ ...request, repairStarted }, await withCurrentCopies(plan, ctx), ctx);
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

/** Streams that run in the same way. A batch starts after the previous one has ended, so no stream is closed during another batch. */
interface Batch {
  mode: 'upload' | 'waves' | 'oneAtATime';
  streams: PlannedStream[];
  group?: RepairStage['group'];
}

/** Runs the streams of a plan in their order, and records the result. Call it while the plan's backups are in use. */
async function executePlan(request: ReplaceRequest, plan: RestorePlan, ctx: OperationContext): Promise<RestoreResult> {
  const startTime = performance.now();
  const batches = splitIntoBatches(plan);
  // The progress of a single upload covers the plan.
  const needsMeter = batches.length > 1 || plan.streams.some(needsOwnOperation);
  const run = new PlanRun(plan, needsMeter ? new PlanMeter(plan.streams) : undefined);
  const firstQueues = batches.find(({ group }) => group === 'queues');
  let postpone: ((queue: string) => unknown) | undefined;
  for (const batch of batches) {
    const { mode } = batch;
    if (batch === firstQueues)
      postpone = await findQueueObstacle({ ...request, server: run.server }, plan.streams, run.results, ctx.signal);
    const streams = plan.isRepair ? run.postponeFollowers(batch.streams) : batch.streams;
    if (streams.length === 0) continue;
    if (postpone !== undefined) run.fail(streams, postpone);
    else if (mode === 'upload') await run.upload(request, streams, ctx);
    else if (mode === 'oneAtATime') await run.runOneAtATime(request, streams, ctx);
    else
      await reuseConnections(request.settings, (settings) =>
        withWorkers(ctx, 'restore', (pool) =>
          pool.share(ctx, (shared) => run.runInWaves({ ...request, settings }, streams, shared)),
        ),
      );
  }
  const result = {
    streams: await addPlannedAdvice(run.results, plan, request.safetyFolder),
    seconds: (performance.now() - startTime) / 1000,
  };
  await recordRestore(request, plan, result);
  return result;
}

function splitIntoBatches(plan: RestorePlan): Batch[] {
  if (plan.isRepair)
    return listRepairStages(plan.streams).flatMap((stage) =>
      [...groupBy(stage.streams, modeOf)].map(([mode, streams]) => ({ mode, streams, group: stage.group })),
    );
  // Keep the plan's order, in which origins precede the streams that mirror or source them.
  const batches: Batch[] = [];
  for (const planned of plan.streams) {
    const mode = modeOf(planned);
    const last = batches.at(-1);
    if (last?.mode === mode) last.streams.push(planned);
    else batches.push({ mode, streams: [planned] });
  }
  return batches;
}

function modeOf(planned: PlannedStream): Batch['mode'] {
  if (!needsOwnOperation(planned)) return 'upload';
  return canJoinWave(planned) ? 'waves' : 'oneAtATime';
}

/** Collects the results of a plan's batches. */
class PlanRun {
  readonly results: StreamRestoreResult[] = [];
  /** The server's identity, without the streams that have been replaced. */
  server: KnownServer;

  constructor(
    private readonly plan: RestorePlan,
    private readonly meter: PlanMeter | undefined,
  ) {
    this.server = plan.server;
  }

  async upload(request: ReplaceRequest, streams: PlannedStream[], ctx: OperationContext): Promise<void> {
    const plan = { ...this.plan, server: this.server, streams };
    const work = async (tracked: OperationContext) => {
      // Take the time before the restore. These streams do not exist yet, so every backup of the restored streams will be newer.
      const time = Date.now();
      const { streams: results } = await uploadStreams(request, plan, tracked);
      await recordStreamChanges(request, plan, buildRestoreObservations(streams, results, time));
      return results;
    };
    await this.collect(streams, () => this.meter?.track(streams, ctx, work) ?? work(ctx));
  }

  async runOneAtATime(request: ReplaceRequest, streams: PlannedStream[], ctx: OperationContext): Promise<void> {
    for (const planned of streams)
      await this.collect([planned], async () => [await this.runStream(request, planned, this.server, ctx)]);
  }

  async runInWaves(request: ReplaceRequest, streams: PlannedStream[], ctx: OperationContext): Promise<void> {
    assertWritable(request.settings);
    const size = request.parallel > 1 ? waveLimits.streams : 1;
    for (let start = 0; start < streams.length; start += size) {
      const wave = streams.slice(start, start + size);
      const target = { ...request, server: this.server };
      const results =
        wave.length > 1 && (await runWave(target, wave, (...args) => this.runStream(request, ...args), ctx));
      if (results) this.add(results);
      else await this.runOneAtATime(request, wave, ctx);
    }
  }

  /** Leaves the followers of an origin that has failed for the next repair, and returns the other streams. */
  postponeFollowers(streams: readonly PlannedStream[]): PlannedStream[] {
    const errors = findPostponedFollowers(streams, this.plan.streams, this.results);
    this.fail(
      streams.filter(({ name }) => errors.has(name)),
      (name) => errors.get(name),
    );
    return streams.filter(({ name }) => !errors.has(name));
  }

  fail(streams: readonly PlannedStream[], errorOf: (stream: string) => unknown): void {
    this.add(
      streams.map((each) =>
        each.action === 'skip' || each.action === 'refused'
          ? createNotRestoredResult(each)
          : createFailedResult(each, errorOf(each.name)),
      ),
    );
  }

  private runStream(
    request: ReplaceRequest,
    planned: PlannedStream,
    server: KnownServer,
    ctx: OperationContext,
  ): Promise<StreamRestoreResult> {
    const plan = { ...this.plan, server };
    const work = (tracked: OperationContext) => {
      if (planned.keptBackups) {
        const run = async (part: RestorePlan) => (await restore(request, part, tracked)).streams[0]!;
        return mergeKeptBackups(request, plan, planned, run, tracked);
      }
      if (planned.merge) return runMerge(request, plan, planned, planned.merge, tracked);
      return (planned.isClosed ? restoreMissingStream : replaceStream)(request, plan, planned, tracked);
    };
    return this.meter?.track([planned], ctx, work) ?? work(ctx);
  }

  private async collect(streams: readonly PlannedStream[], work: () => Promise<StreamRestoreResult[]>): Promise<void> {
    try {
      this.add(await work());
    } catch (thrown) {
      // Once the server may have changed, the caller needs the result.
      if (this.results.length === 0) throw thrown;
      this.fail(streams, () => thrown);
    }
  }

  private add(results: readonly StreamRestoreResult[]): void {
    this.results.push(...results);
    for (const { restoredAs, replaced } of results)
      if (replaced !== undefined && replaced.now !== 'asItWas')
        this.server = omitStreamFromIdentity(this.server, restoredAs);
  }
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
