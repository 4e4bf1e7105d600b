import { dirname } from 'node:path';
import { withPlannedCopies } from '../../disk/packed/sharedCopies';
import { withReadLock } from '../../backupSet/manifest/readLocks';
import type { RunEvent } from '../../progress';
import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { isInsideFolder } from '../../util/isInsideFolder';
import { recordStreamChanges } from '../delete/createSafetyBackup';
import { buildRestoreObservations, replaceStream, type ReplaceRequest } from '../replace/replaceStream';
import { forwardRunEvents } from '../run/forwardRunEvents';
import { omitStreamFromIdentity } from '../run/knownServer';
import { runEvents } from '../run/runEvents';
import { discardRestorePlan, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { uploadStreams } from './upload/uploadStreams';
import { withPlannedDownloads } from './withPlannedDownloads';

type Emit = (event: RunEvent<RestoreResult>) => void;

/**
 * Runs a restore plan. Each stream that the plan replaces is backed up, verified, deleted and then
 * restored from the plan's backup. If that restore fails, the stream is rolled back to its safety backup. At all times
 * the stream is either on the server or in a verified backup that the result names.
 *
 * Replaces only the streams whose names the request confirms in `cleanUp`. A stream with `emptyOriginal` has no safety
 * backup, and needs no confirmation if it can be stopped from receiving messages.
 *
 * @throws BackupError if the run cannot start, in the same cases as {@link uploadStreams}.
 */
export function restore(
  request: ReplaceRequest,
  plan: RestorePlan,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RestoreResult>, void> {
  const run = (emit: Emit) =>
    withPlannedDownloads(
      plan,
      { report: (progress) => emit({ kind: 'progress', progress }), workerFile: request.workerFile, signal },
      (local) => executePlan(request, local, emit, signal),
    );
  // Hold a read lock on the backup, because it may be the only copy of a stream that this run deletes.
  return runEvents((emit) =>
    withPlannedCopies(
      plan.streams.flatMap(({ upload }) => upload?.source.archivePath ?? []),
      () => withReadLock(listBackupPaths(plan), () => run(emit), signal),
    ).finally(() => discardRestorePlan(plan)),
  );
}

/** Returns the backups that a plan reads. A plan can combine streams of several sets. */
function listBackupPaths({ source, streams }: RestorePlan): string[] {
  const uploads = streams.flatMap(({ upload }) => (upload?.source.manifestEntry === undefined ? [] : upload.source));
  const otherSets = uploads.map(({ folder }) => dirname(dirname(folder))).filter((set) => !isInsideFolder(set, source));
  return [source, ...new Set(otherSets)];
}

async function executePlan(
  request: ReplaceRequest,
  plan: RestorePlan,
  emit: Emit,
  signal: AbortSignal,
): Promise<RestoreResult> {
  const startTime = performance.now();
  const streams: StreamRestoreResult[] = [];
  let { server } = plan;
  // Follow the plan's order, so that origins exist before the streams that mirror or source them.
  for (const batch of splitIntoBatches(plan.streams)) {
    const [first] = batch;
    if (first?.action !== 'replace') {
      // Take the time before the restore. These streams do not exist yet, so every backup of the restored streams will
      // be newer.
      const time = Date.now();
      const results = (
        await forwardRunEvents(uploadStreams(request, { ...plan, server, streams: batch }, signal), emit)
      ).streams;
      await recordStreamChanges(request, plan, buildRestoreObservations(batch, results, time));
      streams.push(...results);
      continue;
    }
    const result = await replaceStream(request, { ...plan, server }, first, emit, signal);
    streams.push(result);
    if (result.replaced?.now !== 'asItWas') server = omitStreamFromIdentity(server, first.name);
  }
  return { streams, seconds: (performance.now() - startTime) / 1000 };
}

/**
 * Splits the streams into batches, in order. Each replacement is a separate batch, and consecutive other streams share
 * one.
 */
function splitIntoBatches(streams: readonly PlannedStream[]): PlannedStream[][] {
  const batches: PlannedStream[][] = [];
  for (const planned of streams) {
    const last = batches.at(-1);
    if (planned.action === 'replace' || last === undefined || last[0]?.action === 'replace') batches.push([planned]);
    else last.push(planned);
  }
  return batches;
}
