import { formatSetFolderName, isSetFolderName } from '../../../backupSet/layout/layout';
import { listOptionalFolder } from '../../../backupSet/layout/listFolder';
import { contextFolderIn } from '../../../backupSet/layout/names';
import { locationOf, withReadLock } from '../../../backupSet/location/locationOf';
import { manifestVersionOf, type Manifest, type ManifestStream } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { readListedStreams } from '../../../backupSet/read/readSet';
import type { SourceStream } from '../../../backupSet/read/source';
import { readSetConfigurations } from '../../../backupSet/sources/fromSet';
import { alreadyExistsError } from '../../../backupSet/write/moveIntoPlace';
import type { BackupSetWriter } from '../../../backupSet/write/writeSet';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { CopyBackupResult } from '../../../results/runResults';
import { joinPath, resolvePath } from '../../../storage/address';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { chainBytesOf } from '../../source/fetchArchives';
import { openBackup, type OpenedBackup } from '../../source/openBackup';
import { buildVerifyTask } from '../verify/archiveStatistics';
import { findDamage } from '../verify/assessVerification';
import { recordDecryptedStreams } from '../verify/recordVerification';
import { verifyBackup } from '../verify/verify';
import { copyCatalogRecords, isUndamaged, readCopySource, type CopySetRequest } from './copySet';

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
  const { source, target, acceptsExistingCopy = false, trustsExistingCopy = false } = request;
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
  const existing = await findSetOfSameRun(contextFolderIn(target, context), manifest, trustsExistingCopy);
  if (existing !== undefined) {
    const { directory, isStandalone } = existing;
    if (!acceptsExistingCopy || !isStandalone || directory === source) throw alreadyExistsError(directory);
    if (!trustsExistingCopy || !(await isUndamaged(directory))) await assertVerifies(directory, ctx);
    return { ...(await finish(directory)), wasAlreadyCopied: true };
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

async function assertVerifies(directory: string, ctx: OperationContext): Promise<void> {
  const result = await verifyBackup({ source: directory, parallel: 1 }, ctx);
  const problems = [...result.archives.flatMap((archive) => archive.problems), ...result.problems];
  if (findDamage(problems).length > 0)
    throw new BackupError('archiveMismatch', `${directory} already exists and is damaged. Remove it, then copy again.`);
  if (problems[0] !== undefined) throw new BackupError(problems[0].code, problems[0].message, { path: directory });
}

/** @param rejectsArchived Whether to throw `archived` if the set can only be one whose manifest must be thawed. */
async function findSetOfSameRun(
  contextFolder: string,
  { started }: Manifest,
  rejectsArchived: boolean,
): Promise<{ directory: string; isStandalone: boolean } | undefined> {
  const time = formatSetFolderName(new Date(started));
  let archived: BackupError | undefined;
  const skipUnreadable = (error: unknown) => {
    if (toBackupError(error).code === 'archived') archived = toBackupError(error);
    return ignoreUnreadable(error);
  };
  for (const name of (await listOptionalFolder(contextFolder))?.folders ?? []) {
    const directory = joinPath(contextFolder, name);
    const isCandidate = name.startsWith(time) && isSetFolderName(name);
    const found = isCandidate ? await readManifest(directory).catch(skipUnreadable) : undefined;
    if (found?.started === started) return { directory, isStandalone: manifestVersionOf(found) === 1 };
  }
  if (rejectsArchived && archived !== undefined) throw archived;
  return undefined;
}

interface StandaloneCopy {
  set: BackupSetWriter;
  pool: WorkerPool;
  ctx: OperationContext;
}

/** Writes the restore points of a set into an empty set as full, unencrypted archives, and finishes it. */
async function writeStandaloneSet(source: string, manifest: Manifest, run: StandaloneCopy): Promise<string> {
  await copyConfigurations(source, run.set);
  const entries = manifest.streams.filter(({ folder }) => folder !== undefined);
  const streams = await readListedStreams(source, manifest, entries);
  const meter = new RunMeter(
    'copy',
    streams.map((stream) => [stream.name, chainBytesOf(stream)]),
  );
  const written = new Map<string, Partial<ManifestStream>>();
  for (const stream of streams) written.set(stream.name, await writeStream(openBackup(source), stream, meter, run));
  await recordDecryptedStreams(streams);
  const content = { ...manifest, streams: manifest.streams.map((entry) => ({ ...entry, ...written.get(entry.name) })) };
  delete content.chain;
  delete content.encryption;
  for (const entry of content.streams) {
    delete entry.increment;
    delete entry.created;
  }
  return await run.set.finish(content);
}

async function copyConfigurations(source: string, set: BackupSetWriter): Promise<void> {
  const { found = [], problems: [problem] = [] } = (await readSetConfigurations(source)) ?? {};
  if (problem !== undefined)
    throw new BackupError(
      problem.error.code,
      `${problem.error.message} The backup was not copied because it is damaged.`,
    );
  const files = found.filter(({ form }) => form !== 'manifest');
  for (const [stream, group] of Map.groupBy(files, (each) => each.stream)) {
    const config = group.find(({ kind }) => kind === 'stream')?.config as StreamConfig | undefined;
    const consumers = group.flatMap((each) => (each.kind === 'consumer' ? [each.config] : []));
    if (config !== undefined) await set.writeConfiguration(stream, config, consumers);
  }
}

/** Returns the manifest fields that describe the new archive. */
async function writeStream(
  backup: OpenedBackup,
  stream: SourceStream,
  meter: RunMeter,
  { set, pool, ctx }: StandaloneCopy,
): Promise<Partial<ManifestStream>> {
  const { name } = stream;
  const folder = await set.createStreamFolder(name);
  const exportArchive = async () => {
    const local = (await backup.fetch([stream], ctx)).toLocal(stream);
    const { config = { name }, state = {} } = local;
    const task = { kind: 'export', stream: name, archive: buildVerifyTask(local), folder, config, state } as const;
    return await pool.run(task, (progress) => reportProgress(ctx, meter.report(progress)), ctx.signal);
  };
  // The temporary folder needs room for only one stream at a time.
  const { summary, files } = await backup.use(exportArchive).finally(() => backup.close());
  for (const file of files) set.addDataFile(name, file);
  await set.uploadStream?.(name, () => undefined);
  reportProgress(ctx, meter.end(name));
  const { messages, bytes, firstSeq, archiveBytes, uncompressedBytes } = summary;
  return stream.isIncrement === true
    ? { messages, bytes, firstSeq: String(firstSeq), archiveBytes, uncompressedBytes, isCombined: true }
    : {};
}
