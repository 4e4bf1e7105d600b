import { lstat, rm, rmdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorNumber, withFileErrors } from '../../disk/fileError';
import { ifExists } from '../../disk/readJson';
import { renameWhenFree } from '../../disk/renameWhenFree';

/** What a rename says when something is there already: a folder with content, or (Windows) anything. */
const taken = ['ENOTEMPTY', 'EEXIST'];

/** A scanner reads every file of a new set. */
const tries = 10;

/**
 * Renames a folder to `path`, or where that is taken to `path-2`, `path-3` …; nothing that exists is replaced.
 *
 * @returns the name it has now
 * @throws BackupError `fileAccess`
 */
export async function moveIntoPlace(folder: string, path: string): Promise<string> {
  return await withFileErrors('give the backup set its name', path, async () => {
    for (let number = 1; ; number++) {
      const target = number === 1 ? path : `${path}-${number}`;
      if (await moveIfFree(folder, target)) return target;
    }
  });
}

/** Renames a folder unless something has the other name. @returns whether it has it now @throws BackupError `fileAccess` */
export async function moveIfFree(folder: string, path: string): Promise<boolean> {
  return await withFileErrors('give the backup set its name', path, async () => {
    // A rename would replace an empty folder, so look first. Of two that see no folder one still fails with `taken`.
    return (await ifExists(lstat(path))) === undefined && (await renamed(folder, path));
  });
}

/** Removes a folder with all in it, then the empty folders above it up to and with `topmost`. Never throws. */
export async function removeUpTo(folder: string, topmost: string): Promise<void> {
  try {
    await rm(folder, { recursive: true, force: true, maxRetries: 3 });
    for (let above = folder; above !== topmost && above !== dirname(above);) {
      above = dirname(above);
      // On Windows, rmdir removes a link to a folder even if that folder is not empty.
      if ((await lstat(above)).isSymbolicLink()) return;
      await rmdir(above);
    }
  } catch {
    // What is in use meanwhile stays; a temporary folder without a live owner is offered for removal later.
  }
}

async function renamed(from: string, to: string): Promise<boolean> {
  try {
    await renameWhenFree(from, to, tries);
    return true;
  } catch (error) {
    if (taken.includes(errorNumber(error) ?? '')) return false;
    throw error;
  }
}
