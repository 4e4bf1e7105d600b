import { randomBytes } from 'node:crypto';
import { lstat, readdir, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hashFile } from '../../../disk/archiveFile';
import { ignoreDiskFull, systemErrorCodeOf, withFileErrors } from '../../../disk/fileError';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import { gitIgnoreName, ignoreAllText, removeHiddenFolder } from '../../../disk/gitIgnore';
import { acquireLock, tryAcquireLock } from '../../../disk/lock';
import { claimFolder, isAbandoned, mayOwnerBeSuspended, ownerFile } from '../../../disk/owner';
import { createPrivateFolder, flush } from '../../../disk/privateFile';
import { ifExists, statRegularFile } from '../../../disk/readJson';
import { replaceFile } from '../../../disk/replaceFile';
import { assertInsideFolder } from '../../../disk/resolveLinks';
import { removeWithRetry, renameWithRetry } from '../../../disk/retryWhileFileBusy';
import { isConvertedText } from '../../../disk/sha256OfText';
import { BackupError, messageOf } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { pathExists } from '../../../storage/storedFiles';
import { isDriveRoot } from '../../../util/paths';
import { formatBytes } from '../../../util/text/format';
import { catalogFolderName, formatSetFolderName, isPartialFolderName, manifestName } from '../../layout/layout';
import { hashMismatchError, sizeMismatchError } from '../../layout/mismatchErrors';
import type { ManifestFileEntry } from '../../manifest/manifest';
import { deleteSetFolder } from '../../write/deleteSetFolder';
import { alreadyExistsError, createPartialFolder, moveUnlessExists } from '../../write/moveIntoPlace';
import { createSet } from '../../write/writeSet';
import { immediately, type CheckFileOptions, type Leftover, type Location, type SetCopy } from '../location';
import { readFileStates, scanSets, surveySets } from './fileStates';
import { acquireReadLock, assertNotReadLocked } from './readLocks';

/** Tolerance in milliseconds for comparing modification times. Some file systems have a resolution of two seconds. */
const timestampToleranceMs = 2000;

/** Sets in a local folder. A set has a temporary name while it is written or deleted, and a lock while it is read. */
export const folderLocation: Location = {
  createSet,
  surveySets,
  hasSet: pathExists,
  isBeingWritten: async (folder) => isPartialFolderName(basename(folder)) && !(await isAbandoned(folder)),
  mayBeUnfinishedSet: () => false,
  hasLostManifest: () => Promise.resolve(true),
  assertNotUnfinished: () => Promise.resolve(),
  lockForReading: acquireReadLock,
  assertNotDeleted: () => Promise.resolve(),
  readFileStates,
  scanSets,
  readWriteRecord(_, files) {
    const backupEndTime = (files.get(manifestName)?.modified ?? 0) + timestampToleranceMs;
    return Promise.resolve({ isModified: (path) => (files.get(path)?.modified ?? 0) > backupEndTime, isSettled: true });
  },
  modifiedReason: 'Copied or modified after the backup, and not verified since.',
  checkFile,
  // The catalog's verification log has the time of each file.
  startVerification: () => Promise.resolve(() => Promise.resolve()),
  isTaken: async (directory) =>
    (await withFileErrors('check the destination', directory, () => ifExists(lstat(directory)))) !== undefined,
  writeCopy: (copy) => copyIntoFolder(copy).then(() => true),
  assertCopyable: () => undefined,
  exportFiles: ({ files, copyInWorker }, folder) => copyInWorker(files, folder),
  openLocalFiles: ({ source }) =>
    Promise.resolve({
      async use({ path }, body) {
        await assertInsideFolder(source, join(source, path));
        await body(join(source, path));
      },
      close: () => Promise.resolve(),
    }),
  hashFile: (set, { path }, signal) => hashFile(joinPath(set, path), signal),
  createCatalogFolder,
  async lockForPruning(contextFolder, wait) {
    await createCatalogFolder(contextFolder);
    const path = join(contextFolder, catalogFolderName, 'prune.lock');
    return await (wait === undefined ? tryAcquireLock(path) : acquireLock(path, wait.signal, wait.onWait));
  },
  rehashFiles: async (_, { checkInWorker }) => ({ problems: await checkInWorker() }),
  findRemovalObstacle: (set) =>
    lstat(set).then((found) => (found.isSymbolicLink() ? 'It is a symbolic link to a backup.' : undefined), messageOf),
  isChangeableSet,
  deleteSet: (set, started, unlist = immediately) => unlist(() => deleteSetFolder(set, started)),
  removeLeftovers: removePartialFolders,
};

async function checkFile(
  set: string,
  { path, size, sha256 }: ManifestFileEntry,
  { signal, onRead }: CheckFileOptions,
): Promise<void> {
  const file = joinPath(set, path);
  await assertInsideFolder(set, file);
  const found = await withFileErrors('read the file', file, () => statRegularFile(file));
  if (found.size !== size) {
    if (await isConvertedText(file, { size, sha256 })) return onRead?.(size);
    throw sizeMismatchError(file, found.size, size);
  }
  if ((await hashFile(file, signal, onRead)) !== sha256 && !(await isConvertedText(file, { size, sha256 })))
    throw hashMismatchError(file);
}

/** Creates the catalog folder with a `.gitignore`, because a context's folder is often under version control. */
async function createCatalogFolder(contextFolder: string): Promise<void> {
  const folder = join(contextFolder, catalogFolderName);
  const isNew = (await createPrivateFolder(folder)) !== undefined;
  if (!isNew) return;
  try {
    await replaceFile(join(folder, gitIgnoreName), ignoreAllText);
  } catch (error) {
    // Otherwise the folder would never get its `.gitignore`.
    await rmdir(folder).catch(() => undefined);
    throw error;
  }
}

async function isChangeableSet(set: string): Promise<boolean> {
  const found = await withFileErrors('access the backup', set, () => lstat(set));
  if (found.isSymbolicLink()) {
    const text = `${set} is a symbolic link, so it was not changed. Remove the link yourself, or open the folder that it points to.`;
    throw new BackupError('notABackup', text);
  }
  if (!found.isDirectory() || (await ifExists(lstat(join(set, manifestName))))?.isFile() !== true) return false;
  if (isDriveRoot(set)) {
    const text = `${set} is the root of a drive, so it cannot be deleted or renamed. Delete or move the backup's files yourself.`;
    throw new BackupError('fileAccess', text);
  }
  await assertNotReadLocked(set);
  return true;
}

async function* removePartialFolders(contextFolder: string): AsyncGenerator<Leftover, void> {
  for (const entry of await readdir(contextFolder, { withFileTypes: true }).catch(() => [])) {
    if (!entry.isDirectory() || !isPartialFolderName(entry.name)) continue;
    const path = join(contextFolder, entry.name);
    try {
      if (!(await isAbandoned(path)) || (await mayOwnerBeSuspended(path))) continue;
      // Rename first. If the owner is alive after all, its run then fails instead of completing a half-deleted set.
      const renamed = path.replace(/[0-9a-f]{8}$/, randomBytes(4).toString('hex'));
      // A full disk can lack the room for another name.
      const remainder = await renameWithRetry(path, renamed).then(() => renamed, ignoreDiskFull);
      await removeHiddenFolder(remainder ?? path);
      yield { path };
    } catch (error) {
      // ENOENT means that another run has removed the folder.
      if (systemErrorCodeOf(error) !== 'ENOENT') yield { path, error };
    }
  }
}

/**
 * Writes a copy into a temporary folder next to its final path, and renames it.
 *
 * @throws BackupError `archiveMismatch`, `diskFull`, `fileAccess`, `cancelled`, or an error of the source's storage.
 */
async function copyIntoFolder(copy: SetCopy): Promise<void> {
  const { sourceLocation, directory, started, bytes, order } = copy;
  await assertFreeSpace(dirname(dirname(directory)), bytes);
  // Use the timestamp name even for a renamed set, so that the folder is recognized as a partial set.
  const { path: partial, remove } = await createPartialFolder(join(dirname(directory), formatSetFolderName(started)));
  try {
    // The copy gets its own `.gitignore`, because that of the source may have been edited or deleted.
    await flush(join(partial, gitIgnoreName), 'file');
    const files = copy.files.filter(({ path }) => path !== gitIgnoreName);
    const heartbeat = await claimFolder(partial);
    try {
      await sourceLocation.exportFiles({ ...copy, files }, partial);
      await order.awaitOlderFiles();
    } finally {
      await heartbeat.stop();
    }
    await withFileErrors('finish the copy', partial, () => removeWithRetry(join(partial, ownerFile), { force: true }));
    await flush(partial, 'folder');
    await order.list(async () => {
      if (!(await moveUnlessExists(partial, directory))) throw alreadyExistsError(directory);
      await flush(dirname(directory), 'folder').catch(() => undefined);
    });
  } catch (error) {
    await remove();
    throw error;
  }
}

async function assertFreeSpace(target: string, bytes: number): Promise<void> {
  const free = await readFreeDiskBytes(target);
  if (free >= bytes) return;
  const text = `Not enough disk space: the backup needs ${formatBytes(bytes)}, but ${target} has only ${formatBytes(free)} free.`;
  throw new BackupError('diskFull', `${text} Free some space or choose another folder, then try again.`);
}
