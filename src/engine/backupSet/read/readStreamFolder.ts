import { basename } from 'node:path';
import { BackupError } from '../../errors';
import { readBackupJson } from './backupJson';
import { withFileErrors } from '../../disk/fileError';
import {
  archiveFileNameOf,
  archiveFileNames,
  archiveNames,
  backupJsonName,
  encryptedSuffix,
  incrementJsonName,
  overwrittenMarkerField,
} from '../layout/layout';
import {
  describeMisnamedFile,
  isEmptyFolder,
  isIncrementFolder,
  listFolder,
  type FolderListing,
} from '../layout/listFolder';
import { statRegularFile } from '../../disk/readJson';
import type { SourceStream } from './source';
import { joinPath } from '../../storage/address';
import { assertNoLinkOutside, toFileProblem } from '../../storage/storedFiles';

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
