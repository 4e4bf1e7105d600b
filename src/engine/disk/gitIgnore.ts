import { readdirSync, rmSync } from 'node:fs';
import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { writePrivateFile } from './privateFile';
import { ifExists, readSmallFile } from './readJson';
import { removeWithRetry } from './retryWhileFileBusy';

export const gitIgnoreName = '.gitignore';

/** Contents of a `.gitignore` that hides its whole folder, including itself. */
export const ignoreAllText = '*\n';

const removeOptions = { recursive: true, force: true };

/**
 * Hides a new folder from Git. Call this before writing anything else, because a user can stage files at any time, and
 * the process can be killed.
 *
 * @throws BackupError `diskFull`, `fileAccess`
 */
export async function hideFromGit(folder: string): Promise<void> {
  await writePrivateFile(join(folder, gitIgnoreName), ignoreAllText);
}

/** Returns whether a folder has the file that {@link hideFromGit} writes. */
export async function isHiddenFromGit(folder: string): Promise<boolean> {
  const bytes = await readSmallFile(join(folder, gitIgnoreName), ignoreAllText.length).catch(() => undefined);
  return bytes?.toString() === ignoreAllText;
}

/**
 * Removes a folder if it exists. Its `.gitignore` is removed last, so that an interrupted removal exposes nothing to Git.
 *
 * @param remove Removes one entry. Default: retries while the entry is busy.
 * @throws The file system error.
 */
export async function removeHiddenFolder(folder: string, remove = removeWithRetry): Promise<void> {
  // Listing a link would remove the contents of its target.
  const isFolder = (await ifExists(lstat(folder)))?.isDirectory() === true;
  const names = isFolder ? ((await ifExists(readdir(folder))) ?? []) : [];
  const contents = names.filter((name) => name !== gitIgnoreName);
  const outcomes = await Promise.allSettled(contents.map((name) => remove(join(folder, name), removeOptions)));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  await remove(folder, removeOptions);
}

/**
 * Removes a folder in the order of {@link removeHiddenFolder}, for an exit handler. The folder must not be a link.
 *
 * @throws The file system error.
 */
export function removeHiddenFolderSync(folder: string): void {
  for (const name of readdirSync(folder)) if (name !== gitIgnoreName) rmSync(join(folder, name), removeOptions);
  rmSync(folder, removeOptions);
}
