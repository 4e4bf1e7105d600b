import { basename, dirname, join } from 'node:path';
import {
  configFolder,
  dataFolder,
  isPartialFolderName,
  isReadLockName,
  isSetFolderName,
  formatSetFolderName,
  overwrittenFolderName,
  undoFolderName,
} from '../../backupSet/layout/layout';
import { isPlainName } from '../../backupSet/layout/names';
import { skippedFolderNames } from '../../backupSet/read/findBackups';
import { isRenameTargetTaken } from '../../disk/replaceFile';
import { BackupError } from '../../errors';
import { traitsOf } from '../../storage/address';
import { assertSetNotInUse } from './prune/assessSetDeletion';

/** Names that are reserved in a backup folder. */
const reservedNames: ReadonlySet<string> = new Set([
  ...skippedFolderNames,
  configFolder,
  dataFolder,
  overwrittenFolderName,
  undoFolderName,
]);

/**
 * Returns why a name is invalid for a set, as a phrase that completes "The name …", or undefined if it is valid.
 *
 * @param started Start time of the set. A timestamp name is valid only if it matches this time.
 */
export function findSetNameProblem(name: string, started?: Date): string | undefined {
  if (name === '') return 'is empty';
  if (!isPlainName(name)) return 'is too long or contains a character that some file systems do not allow';
  if (reservedNames.has(name.toLowerCase())) return 'is reserved in backup folders';
  const isOwnTime = started !== undefined && name.startsWith(formatSetFolderName(started));
  const isOtherTimestamp = isSetFolderName(name) && !isOwnTime;
  return isOtherTimestamp || isPartialFolderName(name) || isReadLockName(name)
    ? 'looks like a name that is generated for another backup or a temporary folder'
    : undefined;
}

/**
 * Validates a new name for a set and returns the resulting path. Does not rename anything.
 *
 * @throws BackupError `invalidOption` if the name is invalid or in use; `notSupported` for a set in object storage; any
 * error of `assertSetNotInUse`.
 */
export async function resolveRenameTarget(
  directory: string,
  name: string,
  operationLocations?: readonly string[],
): Promise<string> {
  if (!traitsOf(directory).isOnDisk) {
    const text = `${directory} cannot be renamed, because object storage has no rename operation. To keep it from being pruned, copy it to another location.`;
    throw new BackupError('notSupported', text);
  }
  const manifest = await assertSetNotInUse(directory, operationLocations);
  const problem = findSetNameProblem(name, manifest && new Date(manifest.started));
  if (problem !== undefined) {
    throw new BackupError('invalidOption', `The name "${name}" ${problem}. Choose another one.`, { option: 'name' });
  }
  const path = join(dirname(directory), name);
  if (!(await isRenameTargetTaken(dirname(directory), basename(directory), name))) return path;
  throw new BackupError('invalidOption', `${path} already exists. Choose another name.`, { option: 'name' });
}
