import { joinPath } from '../../storage/address';
import { readStoredJson } from '../../storage/storageOf';
import { toFileProblem } from '../../storage/storedFiles';
import { isObject } from '../../util/isObject';
import { backupJsonName, isSystemFolderName } from '../layout/layout';
import { isIncrementFolder, isStreamFolder, type FolderListing } from '../layout/listFolder';
import { maxBackupJsonBytes } from './backupJson';

/**
 * Returns whether a folder is the backup of one stream, complete or not. Unlike {@link isStreamFolder}, this recognizes a
 * `backup.json` of another program.
 *
 * @throws BackupError only for a failure of the store.
 */
export async function holdsStream(listing: FolderListing): Promise<boolean> {
  if (!isStreamFolder(listing)) return false;
  if (listing.archives.length > 0 || isIncrementFolder(listing)) return true;
  const json = await readStoredJson(joinPath(listing.path, backupJsonName), maxBackupJsonBytes).catch(
    (error: unknown) => void toFileProblem(error),
  );
  // An unreadable file may be the remains of a stream's backup, which has no subfolders.
  return json === undefined
    ? listing.folders.every(isSystemFolderName)
    : isObject(json['config']) && 'name' in json['config'];
}
