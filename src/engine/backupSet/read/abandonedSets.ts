import { lstat } from 'node:fs/promises';
import { basename } from 'node:path';
import { BackupError } from '../../errors';
import { withFileErrors } from '../../disk/fileError';
import { findBackups } from './findBackups';
import { isPartialFolderName } from '../layout/layout';
import { isAbandoned } from '../../disk/owner';
import { removeHiddenFolder } from '../../disk/gitIgnore';

/** Finds the partial sets in a backup folder whose owning process has exited. */
export async function findAbandonedSets(backupFolder: string): Promise<string[]> {
  const abandoned: string[] = [];
  for await (const found of findBackups(backupFolder, { depth: 2 })) {
    if (found.kind === 'partial' && found.abandoned) abandoned.push(found.path);
  }
  return abandoned;
}

/**
 * Removes an abandoned partial set after checking again that it has no live owner.
 *
 * @throws BackupError `invalidOption` if the folder is not a partial set or its owner is alive; `fileAccess`.
 */
export async function removeAbandonedSet(path: string): Promise<void> {
  const found = await withFileErrors('remove the folder', path, () => lstat(path));
  if (!found.isDirectory() || !isPartialFolderName(basename(path))) {
    throw new BackupError(
      'invalidOption',
      `${path} was not removed because it is not the temporary folder of a backup.`,
    );
  }
  if (!(await isAbandoned(path))) {
    throw new BackupError(
      'invalidOption',
      `${path} was not removed because it is still being written. Cancel the backup first.`,
    );
  }
  await withFileErrors('remove the folder', path, () => removeHiddenFolder(path));
}
