import { formatSetFolderName, isSetFolderName } from '../../../backupSet/layout/layout';
import { listOptionalFolder } from '../../../backupSet/layout/listFolder';
import { contextFolderName } from '../../../backupSet/layout/names';
import { locationOf } from '../../../backupSet/location/locationOf';
import { withReadLock } from '../../../backupSet/location/withReadLock';
import { manifestVersionOf, type Manifest } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { alreadyExistsError } from '../../../backupSet/write/moveIntoPlace';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import { BackupError } from '../../../errors';
import type { CopyBackupResult } from '../../../results/runResults';
import { joinPath, resolvePath } from '../../../storage/address';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import type { OperationContext } from '../../run/operationContext';
import { verifyBackup } from '../verify/verify';
import { copyCatalogRecords, readCopySource, type CopySetRequest } from './copySet';
import { writeStandaloneSet } from './writeStandaloneSet';

/**
 * Writes a set's restore points as a new set of full, unencrypted archives, which the NATS CLI and every release can
 * restore. The new set has the time of the original.
 *
 * @throws BackupError as `copySet`; `keyRequired`.
 */
export async function copyStandaloneSet(request: CopySetRequest, ctx: OperationContext): Promise<CopyBackupResult> {
  const paths = { source: resolvePath(request.source), target: resolvePath(request.target) };
  return await withReadLock(paths.source, () => copy({ ...request, ...paths }, ctx), ctx.signal);
}

async function copy(request: CopySetRequest, ctx: OperationContext): Promise<CopyBackupResult> {
  const { source, target, acceptsExistingCopy = false } = request;
  const startTime = performance.now();
  const finish = async (directory: string) => {
    const written = await readManifest(directory);
    await copyCatalogRecords(source, directory, written);
    const { files } = written;
    const bytes = files.reduce((sum, { size }) => sum + size, 0);
    return { directory, files: files.length, bytes, seconds: (performance.now() - startTime) / 1000 };
  };
  const manifest = await readCopySource(request);
  const { context, started, streams } = manifest;
  const existing = await findSetOfSameRun(joinPath(target, contextFolderName(context)), manifest);
  if (existing !== undefined) {
    const { directory, isStandalone } = existing;
    if (!acceptsExistingCopy || !isStandalone || directory === source) throw alreadyExistsError(directory);
    const { whole } = await verifyBackup({ source: directory, parallel: 1 }, ctx);
    if (whole) return { ...(await finish(directory)), wasAlreadyCopied: true };
    throw new BackupError('archiveMismatch', `${directory} already exists and is damaged. Remove it, then copy again.`);
  }
  const options = {
    backupFolder: target,
    context,
    startedAt: new Date(started),
    streams: streams.map(({ name }) => name),
  };
  const set = await locationOf(target).createSet(options, ctx.signal);
  const write = (pool: WorkerPool) => writeStandaloneSet(source, manifest, { set, pool, ctx });
  const directory = await withWorkers(ctx, 'export', write).catch(async (error: unknown) => {
    await set.discard();
    throw error;
  });
  return await finish(directory);
}

async function findSetOfSameRun(
  contextFolder: string,
  { started }: Manifest,
): Promise<{ directory: string; isStandalone: boolean } | undefined> {
  const time = formatSetFolderName(new Date(started));
  for (const name of (await listOptionalFolder(contextFolder))?.folders ?? []) {
    const directory = joinPath(contextFolder, name);
    const isCandidate = name.startsWith(time) && isSetFolderName(name);
    const found = isCandidate ? await readManifest(directory).catch(ignoreUnreadable) : undefined;
    if (found?.started === started) return { directory, isStandalone: manifestVersionOf(found) === 1 };
  }
  return undefined;
}
