import { basename } from 'node:path';
import { checkFiles, type FileProblem } from '../../../backupSet/check/checkFiles';
import type { FileStates } from '../../../backupSet/location/location';
import { isSameObject, readUploadState } from '../../../backupSet/location/s3/readUploadState';
import { recordObjectVersions } from '../../../backupSet/location/s3/recordObjectVersions';
import type { Manifest, ManifestFileEntry } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { createStreamLookup } from '../../../backupSet/manifest/streamLookup';
import type { CatalogReader } from '../../../catalog/catalogReader';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import type { RestorePoint } from '../../../catalog/restorePoint';
import { isDamageCode, toBackupError, type PlainError } from '../../../errors';
import type { TransferProgress } from '../../../progress';
import { traitsOf } from '../../../storage/traits';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import type { ReplacementChecker } from './replacementChecker';

/** Size above which files are downloaded one at a time, so that the temporary folder holds only one large archive. */
const maxConcurrentFileBytes = 16 * 1024 * 1024;

/**
 * Hashes the files of restore points in a worker and stores any damage in the catalog.
 *
 * @param bySet The restore points by the directory of their set.
 * @returns The restore points with a file that is damaged or cannot be read.
 * @throws BackupError `cancelled`; an error of the storage.
 */
export async function rehashRestorePoints(
  bySet: ReadonlyMap<string, readonly RestorePoint[]>,
  { reader, checker }: { reader: CatalogReader; checker: ReplacementChecker },
  ctx: OperationContext,
): Promise<RestorePoint[]> {
  if (bySet.size === 0) return [];
  const sizes = [...bySet].map(([directory, points]) => [basename(directory), points[0]?.set.bytes ?? 0] as const);
  const meter = new RunMeter('verify', sizes);
  const failed: RestorePoint[][] = [];
  await withWorkers(ctx, 'hash', async (pool) => {
    for (const [set, points] of bySet) {
      const manifest = await readManifest(set).catch(ignoreUnreadable);
      if (manifest === undefined) {
        failed.push([...points]);
        continue;
      }
      const streamOf = createStreamLookup(manifest);
      const streams = new Set<string | undefined>(points.map(({ stream }) => stream));
      const files: ManifestFileEntry[] = [];
      await mapYielding(manifest.files, (file) => streams.has(streamOf(file.path)) && files.push(file));
      const report = (progress: TransferProgress) => reportProgress(ctx, meter.report(progress));
      const problems = traitsOf(set).isOnDisk
        ? await pool.run({ kind: 'hash', stream: basename(set), set, files }, report, ctx.signal)
        : await rehashRemoteSet({ set, manifest, files }, checker, report, ctx.signal);
      reportProgress(ctx, meter.end(basename(set)));
      for (const { error } of problems) ctx.emit({ kind: 'message', level: 'warning', text: error.message });
      const damage = problems.filter(({ error }) => isDamageCode(error.code));
      await reader.verifications.record(
        set,
        damage.map(({ path, error }) => ({ file: path, problem: error.message })),
      );
      const affected = new Set(problems.map(({ path }) => streamOf(path)));
      failed.push(points.filter(({ stream }) => affected.has(stream)));
    }
  });
  return failed.flat();
}

async function rehashRemoteSet(
  { set, manifest, files }: { set: string; manifest: Manifest; files: ManifestFileEntry[] },
  checker: ReplacementChecker,
  report: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<{ path: string; error: PlainError }[]> {
  const total = files.reduce((sum, { size }) => sum + size, 0);
  let bytes = 0;
  const onRead = (size: number) => {
    bytes += size;
    report({ stream: basename(set), phase: 'verify', bytes, total, archiveBytes: bytes, chunks: 0 });
  };
  try {
    const { problems, intact } = await rehashRemoteFiles(set, manifest, files, { signal, onRead });
    checker.addHashedObjects(set, intact);
    return problems.map(({ path, problem }) => ({ path, error: problem }));
  } catch (error) {
    if (toBackupError(error).code !== 'changedMeanwhile') throw error;
    // Another process has deleted the set, which the check before each removal reports.
    return [];
  }
}

/**
 * Downloads and hashes files of a remote set, and records the ETags of those that match the manifest. Needs no private
 * key, because the manifest has the hashes of the ciphertext.
 *
 * @returns The problems, and the states of the intact files from before they were read.
 * @throws BackupError An error of `checkFiles`.
 */
async function rehashRemoteFiles(
  set: string,
  manifest: Manifest,
  files: readonly ManifestFileEntry[],
  options: { signal: AbortSignal; onRead: (bytes: number) => void },
): Promise<{ problems: FileProblem[]; intact: FileStates }> {
  const { stored, recorded } = await readUploadState(set, options.signal);
  const smallFiles = files.filter(({ size }) => size <= maxConcurrentFileBytes);
  const problems = await checkFiles(set, { files: smallFiles }, options);
  for (const file of files.filter(({ size }) => size > maxConcurrentFileBytes))
    problems.push(...(await checkFiles(set, { files: [file] }, options)));
  const hashed = new Set(files.map(({ path }) => path));
  const failed = new Set(problems.map(({ path }) => path));
  const intact = new Map(
    [...stored].filter(([path, state]) =>
      hashed.has(path) ? !failed.has(path) : isSameObject(state, recorded.get(path)),
    ),
  );
  await recordObjectVersions(set, manifest, intact);
  return { problems, intact };
}
