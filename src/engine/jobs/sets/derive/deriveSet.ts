import { randomInt } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { formatReducedSetName } from '../../../backupSet/layout/layout';
import { locationOf, withReadLock } from '../../../backupSet/location/locationOf';
import { downloadFile } from '../../../backupSet/location/s3/downloadArchive';
import { dataFilesOf, type Manifest, type ManifestStream } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { readSetConfigurations } from '../../../backupSet/sources/fromSet';
import type { BackupSetWriter } from '../../../backupSet/write/writeSet';
import type { Catalog } from '../../../catalog/catalog';
import type { CatalogSet, RestorePoint } from '../../../catalog/restorePoint';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { joinPath, traitsOf } from '../../../storage/address';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';

/** A new set with the time and the verdict of an existing one. */
interface Derivation {
  source: string;
  manifest: Manifest;
  /** The backup location of the new set. */
  target: string;
  /** Name of the new set. Default: that of a new backup with its time. */
  name?: string;
  /** The manifest of the new set, before `writeStream` has changed its entries. */
  content: Omit<Manifest, 'files'>;
  /** Writes a stream's two data files, and returns its entry. Default: copies them. */
  writeStream?: (stream: DerivedStream) => Promise<ManifestStream>;
}

/** One stream of a set that is being derived. */
export interface DerivedStream extends Pick<Derivation, 'source' | 'manifest'> {
  /** The stream's entry in `manifest`. */
  entry: ManifestStream;
  set: BackupSetWriter;
  /** Absolute path of the stream's folder in the new set. */
  folder: string;
  pool: WorkerPool;
  onProgress: (progress: { bytes: number }) => void;
}

/**
 * Writes a derived set, and returns its directory. It appears atomically, and the source is unchanged.
 *
 * @throws BackupError `archiveMismatch` if the source is damaged; `diskFull`, `cancelled`, or an error of the storage.
 */
export async function deriveSet(derivation: Derivation, ctx: OperationContext): Promise<string> {
  const { source, manifest, target, name, content } = derivation;
  const { writeStream = (stream) => copyDataFiles(stream, ['archive', 'json'], ctx.signal) } = derivation;
  const streams = content.streams.map((entry) => entry.name);
  const options = { backupFolder: target, context: manifest.context, startedAt: new Date(manifest.started), streams };
  const set = await locationOf(target).createSet({ ...options, ...(name && { name }) }, ctx.signal);
  const meter = new RunMeter(
    'copy',
    content.streams.map((entry) => [entry.name, entry.archiveBytes]),
  );
  const write = async (pool: WorkerPool) => {
    await copyConfigurations(source, set, new Set(streams));
    const entries: ManifestStream[] = [];
    for (const entry of content.streams) {
      const { name: stream, archiveBytes: total } = entry;
      const onProgress = ({ bytes }: { bytes: number }) =>
        reportProgress(
          ctx,
          meter.report({ stream, phase: 'copy', bytes: Math.min(bytes, total), total, archiveBytes: bytes, chunks: 0 }),
        );
      if (entry.folder === undefined) entries.push(entry);
      else {
        const folder = await set.createStreamFolder(stream);
        entries.push(await writeStream({ source, manifest, entry, set, folder, pool, onProgress }));
        await set.flushStream(stream);
        await set.uploadStream?.(stream, () => undefined);
      }
      reportProgress(ctx, meter.end(stream));
    }
    return await set.finish({ ...content, streams: entries });
  };
  return await withReadLock(source, () => withWorkers(ctx, 'copy', write), ctx.signal).catch(async (error: unknown) => {
    await set.discard();
    throw error;
  });
}

/** Copies files of a stream as they are, and checks their hashes. Needs no private key. Returns the stream's entry. */
export async function copyDataFiles(
  { source, manifest, entry, set, folder, pool, onProgress }: DerivedStream,
  kinds: readonly ('archive' | 'json')[],
  signal: AbortSignal,
): Promise<ManifestStream> {
  for (const path of kinds.map((kind) => dataFilesOf(manifest, entry)[kind])) {
    const file = manifest.files.find((each) => each.path === path);
    if (file === undefined)
      throw new BackupError('archiveDamaged', `${source} is damaged, because its manifest does not list ${path}.`);
    const name = basename(path);
    if (traitsOf(source).isOnDisk) {
      const files = [{ ...file, path: name }];
      await pool.run(
        { kind: 'copy', stream: entry.name, from: join(source, dirname(path)), to: folder, files },
        onProgress,
        signal,
      );
    } else {
      const options = { signal, onProgress: (bytes: number) => onProgress({ bytes }) };
      await downloadFile({ ...file, path: joinPath(source, path) }, join(folder, name), options);
    }
    set.addDataFile(entry.name, { name, size: file.size, sha256: file.sha256 });
  }
  return entry;
}

async function copyConfigurations(source: string, set: BackupSetWriter, streams: ReadonlySet<string>): Promise<void> {
  const { found = [], problems: [problem] = [] } = (await readSetConfigurations(source)) ?? {};
  if (problem !== undefined)
    throw new BackupError(
      problem.error.code,
      `${problem.error.message} The backup was not copied because it is damaged.`,
    );
  const files = found.filter(({ form, stream }) => form !== 'manifest' && streams.has(stream));
  for (const [stream, group] of Map.groupBy(files, (each) => each.stream)) {
    const config = group.find(({ kind }) => kind === 'stream')?.config as StreamConfig | undefined;
    const consumers = group.flatMap((each) => (each.kind === 'consumer' ? [each.config] : []));
    if (config !== undefined) await set.writeConfiguration(stream, config, consumers);
  }
}

/** Some restore points of one set. */
export type SetPart = [set: CatalogSet, points: RestorePoint[]];

/** Returns some restore points and those that they need, by set and oldest first. */
export function groupWithAncestors({ chains }: Catalog, points: readonly RestorePoint[]): SetPart[] {
  const all = new Set(points.flatMap((point) => [point, ...chains.listAncestors(point)]));
  return [...Map.groupBy(all, ({ set }) => set)].sort(([a], [b]) => a.started - b.started);
}

/**
 * Writes a set with only some streams of another one. Their archives are unchanged, so their increments still find them.
 *
 * @throws BackupError as {@link deriveSet}
 */
export async function writeReducedSet(
  [{ directory: source }, points]: SetPart,
  target: string,
  ctx: OperationContext,
): Promise<string> {
  const manifest = await readManifest(source);
  const names = new Set(points.map(({ stream }) => stream).sort());
  // With this selection, the set does not claim that the other streams were missing.
  const options = { ...manifest.options, streams: [...names], selection: { streams: [...names] } };
  const content = { ...manifest, options, streams: manifest.streams.filter(({ name }) => names.has(name)) };
  const name = formatReducedSetName(new Date(manifest.started), names.size, randomInt(1000));
  return await deriveSet({ source, manifest, target, name, content }, ctx);
}
