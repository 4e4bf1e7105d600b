import { dirname } from 'node:path';
import { withPlannedCopies } from '../../disk/packed/sharedCopies';
import { withReadLock } from '../../backupSet/manifest/readLocks';
import type { RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { isInsideFolder } from '../../util/isInsideFolder';
import { recordStreamChanges } from '../delete/createSafetyBackup';
import { buildRestoreObservations, replaceStream, type ReplaceRequest } from '../replace/replaceStream';
import { withDownloads, type Downloads } from '../run/downloads';
import { omitStreamFromIdentity } from '../run/knownServer';
import type { OperationContext } from '../run/operationContext';
import { discardRestorePlan, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { uploadStreams } from './upload/uploadStreams';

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
export async function restore(
  request: ReplaceRequest,
  plan: RestorePlan,
  ctx: OperationContext,
): Promise<RestoreResult> {
  const run = () => withPlannedDownloads(plan, ctx, (local) => executePlan(request, local, ctx));
  // Hold a read lock on the backup, because it may be the only copy of a stream that this run deletes.
  return await withPlannedCopies(
    plan.streams.flatMap(({ upload }) => upload?.source.archivePath ?? []),
    () => withReadLock(listBackupPaths(plan), run, ctx.signal),
  ).finally(() => discardRestorePlan(plan));
}

/** Returns the backups that a plan reads. A plan can combine streams of several sets. */
function listBackupPaths({ source, streams }: RestorePlan): string[] {
  const uploads = streams.flatMap(({ upload }) => (upload?.source.manifestEntry === undefined ? [] : upload.source));
  const otherSets = uploads.map(({ folder }) => dirname(dirname(folder))).filter((set) => !isInsideFolder(set, source));
  return [source, ...new Set(otherSets)];
}

async function executePlan(request: ReplaceRequest, plan: RestorePlan, ctx: OperationContext): Promise<RestoreResult> {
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
      const results = (await uploadStreams(request, { ...plan, server, streams: batch }, ctx)).streams;
      await recordStreamChanges(request, plan, buildRestoreObservations(batch, results, time));
      streams.push(...results);
      continue;
    }
    const result = await replaceStream(request, { ...plan, server }, first, ctx);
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

/**
 * Runs a plan with local copies of its remote archives and increments, and removes the copies afterward. A copy that has expired since
 * the plan was created is downloaded again before `body` changes anything, and must be the archive that was verified.
 *
 * @throws BackupError An error of a download, before `body` runs.
 */
async function withPlannedDownloads<T>(
  plan: RestorePlan,
  ctx: OperationContext,
  body: (plan: RestorePlan) => Promise<T>,
): Promise<T> {
  const needed = plan.streams.flatMap(({ action, upload }) => {
    const isUploaded = action === 'restore' || action === 'replace';
    if (!isUploaded || upload?.download === undefined) return [];
    return upload.source.isIncrement === true ? upload.source : { ...upload.source, sha256: upload.download.sha256 };
  });
  return await withDownloads(ctx, async (downloads) => {
    try {
      await downloads.fetch(needed);
      return await body({ ...plan, streams: plan.streams.map((planned) => withCurrentCopy(planned, downloads)) });
    } finally {
      await downloads.discard(plan.downloads ?? []);
    }
  });
}

function withCurrentCopy(planned: PlannedStream, downloads: Downloads): PlannedStream {
  const { upload } = planned;
  const copy = downloads.copyOf(upload?.source.archivePath);
  if (upload?.download === undefined || copy === undefined) return planned;
  const { path, sha256, identity, merged } = copy;
  // Merging the same archives again gives the same content, but not the same bytes.
  const content = merged && { sha256, summary: { ...upload.summary, archiveBytes: merged.summary.archiveBytes } };
  return { ...planned, upload: { ...upload, ...content, download: { path, sha256 }, identity } };
}
