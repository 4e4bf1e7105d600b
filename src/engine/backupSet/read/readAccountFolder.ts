import { basename } from 'node:path';
import { BackupError } from '../../errors';
import { inParallel } from '../../util/async/inParallel';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { streamNameOfStandaloneArchive } from '../layout/layout';
import { isEmptyFolder, isSystemFolder, listSubfolders, listFolder } from '../layout/listFolder';
import { holdsStream } from './holdsStream';
import { readStreamFolder } from './readStreamFolder';
import type { SourceStream } from './source';
import { joinPath } from '../../storage/address';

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
