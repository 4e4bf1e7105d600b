import { stat } from 'node:fs/promises';
import { basename, join, posix, relative, sep } from 'node:path';
import { detectCompressionFormat, readLeadingBytes } from '../../disk/compressionFormat';
import { readTarEntries, tarBlockBytes } from '../../disk/packed/readTarEntries';
import { createUnpackedCopy, type UnpackedCopy } from '../../disk/packed/unpackedCopy';
import { BackupError, toBackupError } from '../../errors';
import { traitsOf } from '../../storage/address';
import { pathExists, readStoredSize } from '../../storage/storedFiles';
import { isInsideFolder } from '../../util/paths';
import {
  archiveFileNames,
  backupJsonName,
  configFolder,
  dataFolder,
  isConfigurationFileName,
  isPartialFolderName,
  isSetFolderName,
  isSystemFolderName,
  manifestName,
  streamNameOfStandaloneArchive,
} from '../layout/layout';
import {
  isSystemFolder,
  listConfigurationFileNames,
  listFolder,
  listSubfolders,
  resemblesSet,
  type FolderListing,
} from '../layout/listFolder';
import { assertDownloadSpace, downloadArchive, withAddress } from '../location/s3/downloadArchive';
import { readManifest } from '../manifest/manifestFile';
import { countFlatFolderArchives, listStandaloneArchives } from './flatFolder';
import { holdsStream } from './holdsStream';
import { StoreDirectoryError } from './storeDirectory';

/** Paths of the files in a server's snapshot of a stream, which is a tar file too. */
const snapshotPathPattern = /^(meta\.(inf|sum)|errors?\.txt|msgs\/[^/]+|obs\/[^/]+\/[^/]+)$/;

/** Paths of the files of a stream's folder that has a prefix in a tar file, which may be just `./`. */
const storePathPattern = /\/(meta\.(inf|sum)|msgs\/\d+\.blk)$/;

const backupFileNames: ReadonlySet<string> = new Set([manifestName, backupJsonName, ...archiveFileNames]);

/**
 * Returns whether a path is a backup folder that was packed with tar, as opposed to a stream's archive. Reads up to the
 * first entry that distinguishes the two. An object is recognized by its name instead.
 *
 * @throws BackupError `notABackup` if the path is a tar or encrypted file that is neither, such as a packed store; `fileAccess`, `cancelled`
 */
export async function isPackedBackup(path: string, signal?: AbortSignal): Promise<boolean> {
  if (!traitsOf(path).isOnDisk) return isNamedAsPackedBackup(basename(path)) && (await pathExists(path));
  if ((await stat(path).catch(() => undefined))?.isFile() !== true) return false;
  const start = await readLeadingBytes(path, tarBlockBytes);
  const format = detectCompressionFormat(start);
  if (format === 'age') assertNamedAsArchive(path);
  if (format === 's2' || format === 'age' || (format === undefined && start.toString('latin1', 257, 262) !== 'ustar'))
    return false;
  let hasFolder = false;
  let hasRootMetadata = false;
  let hasErrorFile = false;
  let hasStore = false;
  try {
    for await (const entry of readTarEntries(path, signal)) {
      const name = posix.basename(entry.path);
      hasFolder ||= entry.type === 'folder';
      if (entry.type !== 'file' || name.startsWith('.')) continue;
      if (hasRootMetadata && !hasFolder && entry.path !== 'meta.sum') return false;
      if (isBackupFileName(name)) return true;
      const isAtRoot = snapshotPathPattern.test(entry.path);
      // A backup script can write a file of this name too.
      if (isAtRoot && name.startsWith('error')) hasErrorFile = true;
      // Servers write no folder entries, so these are the files of a stream's folder. A backup may still follow.
      else if (isAtRoot ? hasFolder : storePathPattern.test(entry.path)) hasStore = true;
      else if (isAtRoot && /^meta\./.test(entry.path)) hasRootMetadata = true;
      else if (isAtRoot) return false;
    }
  } catch (error) {
    // Either reader reports the damage. Servers write no folder entries.
    if (!['archiveDamaged', 'archiveTruncated'].includes(toBackupError(error).code)) throw error;
    if (!hasStore) return hasFolder;
  }
  if (hasStore) throw new StoreDirectoryError(path);
  if (hasRootMetadata || (hasErrorFile && !hasFolder)) return false;
  const text = `${path} is a tar file that does not contain a backup. Choose a backup set or a stream's folder.`;
  throw new BackupError('notABackup', text);
}

function isBackupFileName(name: string): boolean {
  return (
    backupFileNames.has(name) || isConfigurationFileName(name) || streamNameOfStandaloneArchive(name) !== undefined
  );
}

function isNamedAsPackedBackup(name: string): boolean {
  return /\.(tgz|tar|tar\.gz)$/i.test(name) && streamNameOfStandaloneArchive(name) === undefined;
}

/**
 * Unpacks a packed backup, after downloading it if necessary. The caller removes the copy.
 *
 * @throws BackupError An error of the download or of `createUnpackedCopy`.
 */
export async function unpackBackup(path: string, signal?: AbortSignal): Promise<UnpackedCopy> {
  if (traitsOf(path).isOnDisk) return await createUnpackedCopy(path, signal);
  const size = (await readStoredSize(path)) ?? 0;
  // The contents are at least as large as the file.
  await assertDownloadSpace(2 * size);
  const download = await downloadArchive({ path, size }, { signal });
  try {
    return await createUnpackedCopy(path, signal, download.path);
  } catch (error) {
    throw withAddress(toBackupError(error), download.path, path);
  } finally {
    await download.remove();
  }
}

/** Rejects an encrypted file that may be a packed folder, which would otherwise be reported as a damaged archive. */
function assertNamedAsArchive(path: string): void {
  const name = basename(path);
  if (/\.s2(\.age)?$/.test(name) || streamNameOfStandaloneArchive(name) !== undefined) return;
  const text = `${path} is encrypted with age, and is not named like the archive of a stream. Decrypt it with the age command, and choose the result.`;
  throw new BackupError('notABackup', text);
}

/**
 * Returns the folder of the backup in an unpacked copy, at any depth, or the copy's own folder if it has none.
 *
 * @throws BackupError `notABackup` if there are several backups, or if a part of the backup was not unpacked; `fileAccess`
 */
export async function findUnpackedBackup(copy: UnpackedCopy): Promise<string> {
  const { file, folder } = copy;
  const found = await findBackupFolders(await listFolder(folder));
  if (found.length <= 1) {
    const [backup = folder] = found;
    assertFullyUnpacked(copy, backup);
    return backup;
  }
  const names = found.slice(0, 3).map((path) => relative(folder, path));
  const text =
    `${file} contains ${found.length} backups (${names.join(', ')}${found.length > names.length ? ', …' : ''}). ` +
    'Unpack it with tar, and choose one of them.';
  throw new BackupError('notABackup', text);
}

/** Throws if the backup has a symbolic link or special file, which can stand for a whole stream. */
function assertFullyUnpacked({ file, folder, skipped }: UnpackedCopy, backup: string): void {
  const entry = skipped.find(
    ({ path }) => isInsideFolder(backup, path) && mayBePartOfBackup(relative(backup, path).split(sep)),
  );
  if (entry === undefined) return;
  const text =
    `${file} was not read, because the backup in it has a symbolic link or special file (${relative(folder, entry.path)}), ` +
    'whose data may be missing. Pack the backup again with tar -h, or unpack it with tar and choose the folder.';
  throw new BackupError('notABackup', text);
}

/** @param names The path of an entry, starting from the backup's folder. */
function mayBePartOfBackup(names: readonly string[]): boolean {
  const [first = ''] = names;
  if (names.some(isSystemFolderName)) return false;
  if (first === dataFolder || first === configFolder || isBackupFileName(names.at(-1) ?? '')) return true;
  // A stream's folder can have any name, so only the names of common files rule it out.
  return names.length === 1 && !/\.(log|txt|md|json|ya?ml|conf|sh|pid|sock|lock)$/i.test(first);
}

/** Returns whether a folder is a set, even a damaged one. Its `data` folder would pass for a complete account backup. */
async function isSet(listing: FolderListing): Promise<boolean> {
  const { path, folders, hasManifest } = listing;
  if (isSetFolderName(basename(path)) || isPartialFolderName(basename(path))) return true;
  if (resemblesSet(listing) && (await listConfigurationFileNames(join(path, configFolder))).length > 0) return true;
  if (!hasManifest) return false;
  return await readManifest(path).then(
    () => true,
    (error: unknown) =>
      toBackupError(error).code !== 'notABackup' && (folders.includes(dataFolder) || folders.includes(configFolder)),
  );
}

async function findBackupFolders(listing: FolderListing): Promise<string[]> {
  if ((await isSet(listing)) || (await holdsStream(listing)) || listStandaloneArchives(listing).length > 0)
    return [listing.path];
  const children: FolderListing[] = [];
  for (const child of await listSubfolders(listing.path, listing.folders)) {
    if ('problem' in child) throw child.problem;
    if (!isSystemFolder(child)) children.push(child);
  }
  const found: string[] = [];
  for (const child of children) found.push(...(await findBackupFolders(child)));
  // Stream folders without any other backup next to them are an account backup.
  const streamFolders: FolderListing[] = [];
  for (const child of children) if (await holdsStream(child)) streamFolders.push(child);
  // Among several, a file such as `stream_info.json` does not make a stream's folder a flat one.
  const isFlat = (child: FolderListing) =>
    (found.length === 1 ? countFlatFolderArchives(child) : listStandaloneArchives(child).length) > 0;
  const isAccount = streamFolders.length > 0 && streamFolders.length === found.length && !streamFolders.some(isFlat);
  return isAccount ? [listing.path] : found;
}
