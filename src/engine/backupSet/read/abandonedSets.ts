import { lstat } from 'node:fs/promises';
import { basename } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { removeHiddenFolder } from '../../disk/gitIgnore';
import { isAbandoned } from '../../disk/owner';
import { BackupError } from '../../errors';
import { isPartialFolderName } from '../layout/layout';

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
