import { randomBytes } from 'node:crypto';
import { lstat, rename, rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { fileError, systemErrorCodeOf, withFileErrors } from '../../disk/fileError';
import { hideFromGit, removeHiddenFolder } from '../../disk/gitIgnore';
import { createPrivateFolder } from '../../disk/privateFile';
import { ifExists } from '../../disk/readJson';
import { renameWithRetry, retryWhileFileBusy } from '../../disk/retryWhileFileBusy';
import { BackupError } from '../../errors';
import { isInsideFolder } from '../../util/paths';
import { partialFolderName } from '../layout/layout';

/**
 * Error codes with which a rename fails if its target is a nonempty folder. Windows reports `EPERM`, as for a busy file,
 * so the next attempt finds the target.
 */
const targetExistsCodes = ['ENOTEMPTY', 'EEXIST'];

/** Error codes of file systems that cannot rename a folder. A rename opens no file, so `EMFILE` is such a driver's limit. */
const unsupportedRenameCodes = ['ENOSYS', 'ENOTSUP', 'EPERM', 'EXDEV', 'EINVAL', 'EMFILE'];

/**
 * Renames a folder to `path`, or to `path-2`, `path-3` and so on if that exists. Never overwrites anything.
 *
 * @returns The folder's new path.
 * @throws BackupError `fileAccess`
 */
export async function moveIntoPlace(folder: string, path: string): Promise<string> {
  return await withFileErrors('rename the backup set', path, async () => {
    for (let number = 1; ; number++) {
      const target = number === 1 ? path : `${path}-${number}`;
      if (await moveUnlessExists(folder, target)) return target;
    }
  });
}

/**
 * Renames a folder unless the target exists.
 *
 * @returns Whether the folder was renamed.
 * @throws BackupError `fileAccess`
 */
export async function moveUnlessExists(folder: string, path: string): Promise<boolean> {
  return await withFileErrors('rename the backup set', path, () => retryWhileFileBusy(() => tryRename(folder, path)));
}

/**
 * Creates the temporary folder of a set, hidden from Git. It is renamed once, so that a file system that cannot rename folders
 * fails before any transfer. It has a file by then, because some mounted buckets can rename only empty folders.
 *
 * @param finalPath The path that the folder is named after.
 * @returns The folder, and a function that removes it with the parents that were created for it.
 * @throws BackupError `fileAccess`, `diskFull`
 */
export async function createPartialFolder(finalPath: string): Promise<{ path: string; remove: () => Promise<void> }> {
  const createPath = () => partialFolderName(finalPath, randomBytes(4).toString('hex'));
  const probe = createPath();
  const path = createPath();
  const topmostCreated = (await createPrivateFolder(probe)) ?? probe;
  try {
    await hideFromGit(probe);
    await renameWithRetry(probe, path);
  } catch (error) {
    await removeWithEmptyParents(probe, topmostCreated);
    const code = systemErrorCodeOf(error) ?? '';
    if (!unsupportedRenameCodes.includes(code)) throw fileError(error, 'rename the backup set', probe);
    const text =
      `Cannot write backups to ${dirname(path)}, because a folder cannot be renamed there (${code}). ` +
      'If it is a mounted bucket, use its s3:// address instead. Otherwise, choose another folder.';
    throw new BackupError('fileAccess', text, { cause: error });
  }
  return { path, remove: () => removeWithEmptyParents(path, topmostCreated) };
}

/** Removes a folder recursively, then its empty parents up to and including `topmost`. Never throws. */
export async function removeWithEmptyParents(folder: string, topmost: string): Promise<void> {
  try {
    await removeHiddenFolder(folder);
    for (let ancestor = dirname(folder); isInsideFolder(topmost, ancestor); ancestor = dirname(ancestor)) {
      // On Windows, rmdir removes a link to a folder even if that folder is not empty.
      if ((await lstat(ancestor)).isSymbolicLink()) return;
      await rmdir(ancestor);
    }
  } catch {
    // Keep anything that is in use. A partial set without a live owner is offered for removal later.
  }
}

async function tryRename(from: string, to: string): Promise<boolean> {
  // Check first, because a rename would replace an empty folder. If two callers race, one rename still fails.
  if ((await ifExists(lstat(to))) !== undefined) return false;
  try {
    await rename(from, to);
    return true;
  } catch (error) {
    if (targetExistsCodes.includes(systemErrorCodeOf(error) ?? '')) return false;
    throw error;
  }
}

export function alreadyExistsError(directory: string): BackupError {
  const text = `${directory} already exists and was not replaced. Choose another location, or rename the backup.`;
  return new BackupError('fileAccess', text);
}
