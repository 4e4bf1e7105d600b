import { basename, dirname } from 'node:path';
import { isTemporaryReader } from '../../config/names/isTemporaryReader';
import { BackupError, toBackupError } from '../../errors';
import { joinPath } from '../../storage/address';
import { toFileProblem } from '../../storage/storedFiles';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import { backupJsonName, dataFolder, incrementJsonName } from '../layout/layout';
import { listFolder } from '../layout/listFolder';
import { sizeMismatchError } from '../layout/mismatchErrors';
import { locationOf } from '../location/locationOf';
import type { Manifest, ManifestFileEntry, ManifestStream } from '../manifest/manifest';
import { ManifestCache } from '../manifest/manifestCache';
import { AncestorFinder } from './ancestorFinder';
import { readAccountFolder, readStreamFolder } from './readNatsCliFolder';
import { withUnreadableManifest, type BackupSource, type SourceStream } from './source';

const maxConcurrentFolders = 16;

/** The files of each cached manifest by path. A merge reads its set again for every stream. */
const fileIndexes = new WeakMap<Manifest['files'], Map<string, ManifestFileEntry>>();

export interface InspectOptions {
  /** The streams that the caller needs. If a set has all of them, its other streams are not read. Default: all. */
  streams?: readonly string[] | undefined;
  manifests?: ManifestCache | undefined;
}

/**
 * Reads a set's manifest and each stream's `backup.json`. If the manifest is damaged, the error becomes the source's
 * `problem` and the streams are still returned, because each folder in `data` is self-contained.
 *
 * @returns Undefined if the folder's `manifest.json` belongs to another program.
 */
export async function readSet(
  path: string,
  { streams: names, manifests = new ManifestCache() }: InspectOptions = {},
): Promise<BackupSource | undefined> {
  let manifest: Manifest;
  try {
    manifest = await manifests.read(path);
  } catch (error) {
    const problem = toFileProblem(error);
    if (problem.code === 'notABackup') return undefined;
    if (problem.code === 'archived') throw problem;
    await locationOf(path).assertNotDeleted(path);
    return withUnreadableManifest({ kind: 'set', path, streams: await readDataFolderStreams(path) }, problem);
  }
  const entries = manifest.streams.filter(({ folder }) => folder !== undefined);
  const needed = new Set(names);
  const part = entries.filter(({ name }) => needed.has(name));
  if (names !== undefined && part.length === needed.size)
    return {
      kind: 'set',
      path,
      manifest,
      streams: await readListedStreams(path, manifest, part, manifests),
      isPart: true,
    };
  const listed = await readListedStreams(path, manifest, entries, manifests);
  const listedFolders = new Set(listed.map(({ folder }) => folder));
  const others = await readDataFolderStreams(path, (folder) => !listedFolders.has(folder));
  return { kind: 'set', path, manifest, streams: [...listed, ...others.map(markAsUnlisted)] };
}

/** Reads the given streams of a set, in order. A stream that does not match the manifest gets a `problem`. */
export async function readListedStreams(
  path: string,
  manifest: Manifest,
  entries: readonly ManifestStream[],
  manifests?: ManifestCache,
): Promise<SourceStream[]> {
  if (entries.length === 0) return [];
  const files = await indexFiles(manifest);
  const finder = AncestorFinder.around(path, manifests);
  const streams = await inParallel(entries, maxConcurrentFolders, async (entry) => {
    const stream = await readListedStream(path, entry, files);
    return entry.increment === undefined ? stream : await withAncestors(stream, entry, finder);
  });
  if (streams.some(({ problem }) => problem !== undefined)) await locationOf(path).assertNotDeleted(path);
  const userEncryption = manifest.safety === 'copy' ? undefined : manifest.encryption;
  const { omits } = manifest;
  return streams.map((stream) => ({ ...stream, ...(userEncryption && { userEncryption }), ...(omits && { omits }) }));
}

async function indexFiles({ files }: Manifest): Promise<ReadonlyMap<string, ManifestFileEntry>> {
  const index = fileIndexes.get(files) ?? new Map<string, ManifestFileEntry>();
  if (index.size === 0) await mapYielding(files, (file) => void index.set(file.path, file));
  fileIndexes.set(files, index);
  return index;
}

async function withAncestors(
  stream: SourceStream,
  entry: ManifestStream,
  finder: AncestorFinder,
): Promise<SourceStream> {
  const increment = { ...stream, isIncrement: true };
  if (stream.problem !== undefined) return increment;
  try {
    return { ...increment, ancestors: await finder.findAncestors(entry) };
  } catch (error) {
    // The problem is outside the set, so a verification does not record it as damage to the set's files.
    return { ...increment, problem: toFileProblem(error), problemPath: dirname(dirname(dirname(stream.folder))) };
  }
}

async function readListedStream(
  path: string,
  entry: ManifestStream,
  files: ReadonlyMap<string, ManifestFileEntry>,
): Promise<SourceStream> {
  const listed = (name: string) => files.get(`${dataFolder}/${entry.folder}/${name}`);
  const folder = joinPath(path, dataFolder, entry.folder ?? '');
  const found = await readStreamFolder(folder, entry.name, path, (name) => listed(name) !== undefined);
  // Earlier releases also saved temporary readers.
  const missingConsumers = entry.missingConsumers.filter(
    ({ config }) => found.config === undefined || !isTemporaryReader(config, found.config),
  );
  const stream = { ...found, name: entry.name, manifestEntry: entry, missingConsumers };
  const { archivePath } = found;
  if (archivePath === undefined || stream.problem !== undefined) return stream;
  let currentPath = archivePath;
  try {
    const jsonName = entry.increment === undefined ? backupJsonName : incrementJsonName;
    currentPath = joinPath(stream.folder, jsonName);
    if (found.name !== entry.name) {
      const message = `${stream.folder} contains stream ${found.name}, but the manifest lists ${entry.name}.`;
      throw new BackupError('archiveMismatch', message);
    }
    assertBackupJson(currentPath, stream, listed(jsonName));
    currentPath = archivePath;
    const archive = listed(basename(archivePath));
    assertArchive(archivePath, stream.archiveBytes, archive);
    return { ...stream, sha256: archive.sha256 };
  } catch (error) {
    return { ...stream, problem: toBackupError(error), problemPath: currentPath };
  }
}

/**
 * Checks the hash of `backup.json`, which holds the configuration to restore. The archive is verified later, when it is
 * read.
 */
function assertBackupJson(path: string, { backupJsonSha256 }: SourceStream, file: ManifestFileEntry | undefined): void {
  if (file !== undefined && file.sha256 === backupJsonSha256) return;
  const remedy =
    'To restore with a different configuration, revert the file and specify the configuration when you restore.';
  throw new BackupError(
    'archiveMismatch',
    `${path} is not the file that was backed up: its SHA-256 differs. ${remedy}`,
  );
}

function assertArchive(
  path: string,
  size: number,
  file: ManifestFileEntry | undefined,
): asserts file is ManifestFileEntry {
  if (file === undefined) {
    throw new BackupError('archiveMismatch', `${path} is not in the manifest of its backup set.`);
  }
  if (size !== file.size) throw sizeMismatchError(path, size, file.size);
}

function markAsUnlisted(stream: SourceStream): SourceStream {
  if (stream.problem !== undefined) return stream;
  const message = `${stream.folder} is not in the manifest of its backup set. Restore that folder separately.`;
  return { ...stream, problem: new BackupError('archiveMismatch', message), problemPath: stream.folder };
}

async function readDataFolderStreams(
  path: string,
  shouldInclude?: (folder: string) => boolean,
): Promise<SourceStream[]> {
  const { folders, linkedFolders } = await listFolder(path);
  const hasData = [...folders, ...linkedFolders].includes(dataFolder);
  return hasData ? await readAccountFolder(joinPath(path, dataFolder), shouldInclude, path) : [];
}
