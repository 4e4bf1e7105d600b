import { lstat, rename, rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemErrorCodeOf, withFileErrors } from '../../disk/fileError';
import { removeHiddenFolder } from '../../disk/gitIgnore';
import { ifExists } from '../../disk/readJson';
import { retryWhileFileBusy } from '../../disk/retryWhileFileBusy';
import { BackupError } from '../../errors';
import { isInsideFolder } from '../../util/paths';

/**
 * Error codes with which a rename fails if its target is a nonempty folder. Windows reports `EPERM`, as for a busy file,
 * so the next attempt finds the target.
 */
const targetExistsCodes = ['ENOTEMPTY', 'EEXIST'];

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
