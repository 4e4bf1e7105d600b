import { lstat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifExists } from '../../disk/readJson';
import { BackupError } from '../../errors';
import { manifestName } from '../layout/layout';
import { removeWithEmptyParents } from './moveIntoPlace';

/**
 * Removes a backup set, and its context's folder if that becomes empty. Files that another program has locked are left
 * behind.
 *
 * @throws BackupError `invalidOption` if the folder is not a set.
 */
export async function removeSet(directory: string): Promise<void> {
  const manifest = await ifExists(lstat(join(directory, manifestName)));
  if (manifest?.isFile() !== true) {
    throw new BackupError('invalidOption', `${directory} was not removed because it is not a backup set.`);
  }
  await removeWithEmptyParents(directory, dirname(directory));
}
