import type { Manifest, ManifestStream } from '../../../backupSet/manifest/manifest';
import { readListedStreams } from '../../../backupSet/read/readSet';
import type { SourceStream } from '../../../backupSet/read/source';
import { readSetConfigurations } from '../../../backupSet/sources/fromSet';
import type { BackupSetWriter } from '../../../backupSet/write/writeSet';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { groupBy } from '../../../util/groupBy';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import type { OpenedBackup } from '../../source/openBackup';
import { openBackup } from '../../source/openBackup';
import { chainBytesOf } from '../../source/remoteArchive';
import { buildVerifyTask } from '../verify/archiveStatistics';
import { recordDecryptedStreams } from '../verify/recordVerification';

interface StandaloneCopy {
  set: BackupSetWriter;
  pool: WorkerPool;
  ctx: OperationContext;
}

/** Writes the restore points of a set into an empty set as full, unencrypted archives, and finishes it. */
export async function writeStandaloneSet(source: string, manifest: Manifest, run: StandaloneCopy): Promise<string> {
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
  for (const [stream, group] of groupBy(files, (each) => each.stream)) {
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
    ? { messages, bytes, firstSeq: String(firstSeq), archiveBytes, uncompressedBytes }
    : {};
}
