import { lstat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ifExists } from '../../disk/readJson';
import { BackupError } from '../../errors';
import { joinPath } from '../../storage/address';
import { manifestName } from '../layout/layout';
import { deleteSetFolder } from './deleteSetFolder';
import { removeWithEmptyParents } from './moveIntoPlace';

/**
 * Removes a temporary backup or a safety backup, which are always local, and its context's folder if that becomes empty. Files that another program has locked are left
 * behind.
 *
 * @throws BackupError `invalidOption` if the folder is not a set.
 */
export async function removeSet(directory: string): Promise<void> {
  if ((await ifExists(lstat(joinPath(directory, manifestName))))?.isFile() !== true) {
    throw new BackupError('invalidOption', `${directory} was not removed because it is not a backup set.`);
  }
  await deleteSetFolder(directory, new Date()).catch(() => undefined);
  await removeWithEmptyParents(directory, dirname(directory));
}
