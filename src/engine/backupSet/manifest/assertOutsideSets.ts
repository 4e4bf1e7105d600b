import { realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { BackupError, toBackupError } from '../../errors';
import { ifExists } from '../../disk/readJson';
import { isPartialFolderName, manifestName } from '../layout/layout';
import { readManifest } from './manifestFile';

/** Number of folder levels from a set to a stream's folder in `data`. */
const streamFolderDepth = 2;

/**
 * Checks that a folder is not a backup set or inside one, even through a symbolic link. Completed sets are immutable.
 *
 * @param folder Absolute path, which need not exist.
 * @param option Name of the option that specified the folder.
 * @throws BackupError `invalidOption` if the folder is a set or inside one; `fileAccess`.
 */
export async function assertOutsideSets(folder: string, option = 'directory'): Promise<void> {
  let path = (await ifExists(realpath(folder))) ?? resolve(folder);
  for (let level = 0; level <= streamFolderDepth; level += 1, path = dirname(path)) {
    if (!(await isBackupSet(path))) continue;
    const what = `${folder} is part of the backup ${path}, which must not be modified`;
    throw new BackupError('invalidOption', `${what}. Choose a folder outside that backup.`, { option });
  }
}

/** Returns whether a folder is a set. A damaged manifest counts, but another program's manifest does not. */
async function isBackupSet(path: string): Promise<boolean> {
  if (isPartialFolderName(basename(path))) return true;
  if ((await ifExists(stat(join(path, manifestName)))) === undefined) return false;
  return await readManifest(path).then(
    () => true,
    (error: unknown) => toBackupError(error).code !== 'notABackup',
  );
}
