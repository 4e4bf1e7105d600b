import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { writePrivateFile } from './privateFile';
import { ifExists, readSmallFile } from './readJson';
import { removeWithRetry } from './retryWhileFileBusy';

export const gitIgnoreName = '.gitignore';

/** Contents of a `.gitignore` that hides its whole folder, including itself. */
export const ignoreAllText = '*\n';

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
 * @throws The file system error.
 */
export async function removeHiddenFolder(folder: string): Promise<void> {
  const options = { recursive: true, force: true };
  // Listing a link would remove the contents of its target.
  const isFolder = (await ifExists(lstat(folder)))?.isDirectory() === true;
  const names = isFolder ? ((await ifExists(readdir(folder))) ?? []) : [];
  const contents = names.filter((name) => name !== gitIgnoreName);
  const outcomes = await Promise.allSettled(contents.map((name) => removeWithRetry(join(folder, name), options)));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  await removeWithRetry(folder, options);
}
