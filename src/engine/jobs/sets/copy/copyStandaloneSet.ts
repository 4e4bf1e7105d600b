import type { Manifest, ManifestStream } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { withReadLock } from '../../../backupSet/manifest/readLocks';
import { readListedStreams } from '../../../backupSet/read/readSet';
import type { SourceStream } from '../../../backupSet/read/source';
import { readSetConfigurations } from '../../../backupSet/sources/fromSet';
import { createRemoteSet } from '../../../backupSet/write/writeRemoteSet';
import { createSet, type BackupSetWriter } from '../../../backupSet/write/writeSet';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { RunEvent, RunProgress } from '../../../progress';
import type { CopyBackupResult } from '../../../results/runResults';
import { isRemote, resolvePath } from '../../../storage/address';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { groupBy } from '../../../util/groupBy';
import { withDownloads } from '../../run/downloads';
import { chainBytesOf } from '../../run/remoteArchive';
import { runEvents } from '../../run/runEvents';
import { RunMeter } from '../../run/runMeter';
import { buildVerifyTask } from '../../verify/archiveStatistics';
import { recordDecryptedStreams } from '../../verify/recordVerification';
import { readCopySource, type CopySetRequest } from './copySet';

interface StandaloneCopy {
  set: BackupSetWriter;
  pool: WorkerPool;
  workerFile: string;
  report: (progress: RunProgress) => void;
  signal: AbortSignal;
}

/**
 * Writes a set's restore points as a new set of full, unencrypted archives, which the NATS CLI and every release can
 * restore. The new set has the time of the original.
 *
 * @throws BackupError as `copySet`; `keyRequired`.
 */
export function copyStandaloneSet(
  request: CopySetRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<CopyBackupResult>, void> {
  const [source, backupFolder] = [resolvePath(request.source), resolvePath(request.target)];
  const { workerFile } = request;
  const copy = async (report: StandaloneCopy['report']): Promise<CopyBackupResult> => {
    const startTime = performance.now();
    const manifest = await readCopySource({ source, target: backupFolder, workerFile });
    const { context, started, streams } = manifest;
    const options = { backupFolder, context, startedAt: new Date(started), streams: streams.map(({ name }) => name) };
    const set = await (isRemote(backupFolder) ? createRemoteSet(options, signal) : createSet(options));
    const write = (pool: WorkerPool) => writeSet(source, manifest, { set, pool, workerFile, report, signal });
    const directory = await withWorkers(workerFile, 'export', write).catch(async (error: unknown) => {
      await set.discard();
      throw error;
    });
    const { files } = await readManifest(directory);
    const bytes = files.reduce((sum, { size }) => sum + size, 0);
    return { directory, files: files.length, bytes, seconds: (performance.now() - startTime) / 1000 };
  };
  return runEvents((emit) =>
    withReadLock(source, () => copy((progress) => emit({ kind: 'progress', progress })), signal),
  );
}

async function writeSet(source: string, manifest: Manifest, run: StandaloneCopy): Promise<string> {
  await copyConfigurations(source, run.set);
  const entries = manifest.streams.filter(({ folder }) => folder !== undefined);
  const streams = await readListedStreams(source, manifest, entries);
  const meter = new RunMeter(
    'copy',
    streams.map((stream) => [stream.name, chainBytesOf(stream)]),
  );
  const written = new Map<string, Partial<ManifestStream>>();
  for (const stream of streams) written.set(stream.name, await writeStream(stream, meter, run));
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
  for (const [stream, group] of groupBy(files, (each) => each.stream)) {
    const config = group.find(({ kind }) => kind === 'stream')?.config as StreamConfig | undefined;
    const consumers = group.flatMap((each) => (each.kind === 'consumer' ? [each.config] : []));
    if (config !== undefined) await set.writeConfiguration(stream, config, consumers);
  }
}

/** Returns the manifest fields that describe the new archive. */
async function writeStream(
  stream: SourceStream,
  meter: RunMeter,
  { set, pool, workerFile, report, signal }: StandaloneCopy,
): Promise<Partial<ManifestStream>> {
  const { name } = stream;
  const folder = await set.createStreamFolder(name);
  const { summary, files } = await withDownloads({ report, workerFile, signal }, async (downloads) => {
    await downloads.fetch([stream]);
    const local = downloads.toLocal(stream);
    const { config = { name }, state = {} } = local;
    const task = { kind: 'export', stream: name, archive: buildVerifyTask(local), folder, config, state } as const;
    const result = await pool.run(task, (progress) => report(meter.report(progress)), signal);
    await downloads.discard();
    return result;
  });
  for (const file of files) set.addDataFile(name, file);
  await set.uploadStream?.(name, () => undefined);
  report(meter.end(name));
  const { messages, bytes, firstSeq, archiveBytes, uncompressedBytes } = summary;
  return stream.isIncrement === true
    ? { messages, bytes, firstSeq: String(firstSeq), archiveBytes, uncompressedBytes }
    : {};
}
