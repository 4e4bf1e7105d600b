import { basename } from 'node:path';
import { checkFiles } from '../../../backupSet/check/checkFiles';
import type { Rehash } from '../../../backupSet/location/location';
import { locationOf } from '../../../backupSet/location/locationOf';
import { createStreamLookup, type ManifestFileEntry } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import type { CatalogReader } from '../../../catalog/catalogReader';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import type { RestorePoint } from '../../../catalog/restorePoint';
import { isDamageCode } from '../../../errors';
import type { TransferProgress } from '../../../progress';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import type { ReplacementChecker } from './replacementChecker';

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
      const { problems, intact } = await locationOf(set).rehashFiles(set, {
        manifest,
        files,
        checkInWorker: () => pool.run({ kind: 'hash', stream: basename(set), set, files }, report, ctx.signal),
        check: createFileCheck(set, files, report, ctx.signal),
        signal: ctx.signal,
      });
      if (intact !== undefined) checker.addHashedObjects(set, intact);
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

/** Returns a function that checks some of the files, and reports its progress through all of them. */
function createFileCheck(
  set: string,
  files: readonly ManifestFileEntry[],
  report: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Rehash['check'] {
  const total = files.reduce((sum, { size }) => sum + size, 0);
  let bytes = 0;
  const onRead = (size: number) => {
    bytes += size;
    report({ stream: basename(set), phase: 'verify', bytes, total, archiveBytes: bytes, chunks: 0 });
  };
  return async (some) => {
    const problems = await checkFiles(set, { files: some }, { signal, onRead });
    return problems.map(({ path, problem }) => ({ path, error: problem }));
  };
}
