import { basename } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { statRegularFile } from '../../disk/readJson';
import { BackupError } from '../../errors';
import { joinPath } from '../../storage/address';
import { assertNoLinkOutside, toFileProblem } from '../../storage/storedFiles';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import {
  archiveFileNameOf,
  archiveFileNames,
  archiveNames,
  backupJsonName,
  encryptedSuffix,
  incrementJsonName,
  overwrittenMarkerField,
  streamNameOfStandaloneArchive,
} from '../layout/layout';
import {
  describeMisnamedFile,
  isEmptyFolder,
  isIncrementFolder,
  isSystemFolder,
  listFolder,
  listSubfolders,
  type FolderListing,
} from '../layout/listFolder';
import { readBackupJson } from './backupJson';
import { holdsStream } from './holdsStream';
import type { SourceStream } from './source';

/**
 * Reads one stream's folder without opening its archive. An error becomes the entry's `problem`, so that one damaged
 * stream does not hide the others.
 *
 * @param fallbackName Name to use if `backup.json` does not provide one.
 * @param backupRoot The folder that the user selected. No link may lead outside it.
 * @param isListed Returns whether the set's manifest lists a file of this folder. An increment must be listed.
 * @throws BackupError only for a failure of the store.
 */
export async function readStreamFolder(
  folder: string,
  fallbackName: string,
  backupRoot = folder,
  isListed: (fileName: string) => boolean = () => false,
): Promise<SourceStream> {
  const stream: SourceStream = { name: fallbackName, folder, archiveBytes: 0, missingConsumers: [] };
  let currentPath = folder;
  try {
    const listing = await listFolder(folder);
    const jsonName = isIncrementFolder(listing) ? incrementJsonName : backupJsonName;
    if (listing.files.includes(jsonName)) {
      currentPath = joinPath(folder, jsonName);
      await assertNoLinkOutside(backupRoot, currentPath);
      const { sha256, ...json } = await readBackupJson(folder, jsonName);
      const { config, state } = json;
      Object.assign(stream, { ...json, name: config.name, backupJsonSha256: sha256 });
      if (state[overwrittenMarkerField] === true) stream.isOverwrittenValues = true;
    }
    currentPath = folder;
    if (jsonName === incrementJsonName && !isListed(jsonName)) throw detachedIncrementError(folder);
    const archive = requireSingleArchive(listing, jsonName);
    // A user may have encrypted the archive of an unencrypted set next to it.
    const plainName = basename(archive, encryptedSuffix);
    const name = isListed(plainName) && listing.files.includes(plainName) ? plainName : archive;
    const archivePath = joinPath(folder, name);
    currentPath = archivePath;
    await assertNoLinkOutside(backupRoot, currentPath);
    const { size } =
      listing.objects?.get(name) ??
      (await withFileErrors('read the archive', archivePath, () => statRegularFile(archivePath)));
    Object.assign(stream, { archivePath, archiveBytes: size });
  } catch (error) {
    Object.assign(stream, { problem: toFileProblem(error), problemPath: currentPath });
  }
  return stream;
}

function detachedIncrementError(folder: string): BackupError {
  const text =
    `${folder} is an increment, which has only the newest messages. It can be read only as part of its backup set, ` +
    'next to the sets that it continues. Choose another backup, or move it back.';
  return new BackupError('notABackup', text);
}

/** Returns the name of the folder's archive. Throws unless there is exactly one archive and the JSON file. */
function requireSingleArchive(listing: FolderListing, jsonName: string): string {
  const [archive, secondArchive] = listing.archives;
  const hasJson = listing.files.includes(jsonName);
  if (isEmptyFolder(listing)) {
    const cause = 'The NATS CLI leaves an empty folder when it cannot back up a memory stream';
    throw new BackupError('notABackup', `${listing.path} is empty. ${cause}. Remove the folder.`);
  }
  const misnamed = describeMisnamedFile(listing, [jsonName, ...archiveFileNames]);
  if (misnamed !== undefined && (archive === undefined || !hasJson))
    throw new BackupError('notABackup', `${listing.path} cannot be read: ${misnamed}`);
  if (archive === undefined) {
    const expected =
      jsonName === backupJsonName ? Object.values(archiveNames).join(' or ') : archiveFileNameOf('increment', false);
    throw new BackupError(
      'notABackup',
      `${listing.path} does not contain an archive (${expected}). The backup was interrupted, or the file was removed.`,
    );
  }
  if (secondArchive !== undefined) {
    const both = listing.archives.join(' and ');
    throw new BackupError(
      'notABackup',
      `${listing.path} contains both ${both}. Remove the archive that does not belong to this backup.`,
    );
  }
  if (!hasJson) {
    const explanation = `Without ${jsonName}, the stream's configuration is unknown.`;
    throw new BackupError('notABackup', `${listing.path} contains an archive but no ${jsonName}. ${explanation}`);
  }
  return archive;
}

const maxConcurrentFolders = 16;

/**
 * Reads the streams in a folder of stream folders, ordered by folder name. An empty folder is included with a problem.
 * Other folders are skipped, as are those whose path `shouldInclude` rejects.
 *
 * @param backupRoot The folder that the user selected. No link may lead outside it.
 * @throws BackupError `fileAccess`
 */
export async function readAccountFolder(
  path: string,
  shouldInclude: (folder: string) => boolean = () => true,
  backupRoot = path,
): Promise<SourceStream[]> {
  const { folders, linkedFolders } = await listFolder(path);
  const all = [...folders, ...linkedFolders].sort();
  const names = (await mapYielding(all, (name) => (shouldInclude(joinPath(path, name)) ? [name] : []))).flat();
  const listings = await listSubfolders(path, names);
  const isStream = await inParallel(
    listings,
    maxConcurrentFolders,
    async (listing) => 'problem' in listing || isEmptyFolder(listing) || (await holdsStream(listing)),
  );
  const streamListings = listings.filter((listing, index) => isStream[index] && !isSystemFolder(listing));
  const read = (listing: { path: string }) => readStreamFolder(listing.path, basename(listing.path), backupRoot);
  return markDuplicateStreams(await inParallel(streamListings, maxConcurrentFolders, read));
}

/**
 * Sets `problem` on streams that appear in more than one folder or archive, because it is ambiguous which copy to use.
 */
export function markDuplicateStreams(streams: SourceStream[]): SourceStream[] {
  const firstLocations = new Map<string, string>();
  const lastLocations = new Map<string, string>();
  for (const stream of streams) {
    if (stream.problem !== undefined) continue;
    if (!firstLocations.has(stream.name)) firstLocations.set(stream.name, streamLocationOf(stream));
    lastLocations.set(stream.name, streamLocationOf(stream));
  }
  return streams.map((stream) => {
    const location = streamLocationOf(stream);
    const other = [firstLocations, lastLocations]
      .map((places) => places.get(stream.name))
      .find((place) => place !== location);
    if (other === undefined || stream.problem !== undefined) return stream;
    const message = `Both ${location} and ${other} contain stream ${stream.name}. Choose one of them as the restore source.`;
    return { ...stream, problem: new BackupError('notABackup', message), problemPath: location };
  });
}

/**
 * Returns a stream's location: the archive's path for a standalone archive, since several can share a folder, and
 * otherwise the folder.
 */
function streamLocationOf({ folder, archivePath }: SourceStream): string {
  return archivePath !== undefined && streamNameOfStandaloneArchive(basename(archivePath)) !== undefined
    ? archivePath
    : folder;
}
