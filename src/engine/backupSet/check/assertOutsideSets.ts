import { basename } from 'node:path';
import { BackupError } from '../../errors';
import { ifExists } from '../../disk/readJson';
import { resolveLinks } from '../../disk/resolveLinks';
import { parentOf, resolvePath, traitsOf } from '../../storage/address';
import { isPartialFolderName, isSetFolderName, listPossibleSets } from '../layout/layout';
import { hasSetManifest } from '../layout/listFolder';
import { readManifest } from '../manifest/manifestFile';
import { toFileProblem } from '../../storage/storedFiles';

/**
 * Checks that a folder is not a backup set or inside one, even through a symbolic link. Completed sets are immutable.
 *
 * @param folder Absolute path, which need not exist.
 * @param option Name of the option that specified the folder.
 * @throws BackupError `invalidOption` if the folder is a set or inside one; `fileAccess`.
 */
export async function assertOutsideSets(folder: string, option = 'directory'): Promise<void> {
  for (const path of await listCandidates(folder)) {
    if (!(await isBackupSet(path))) continue;
    const what = `${folder} is part of the backup ${path}, which must not be modified`;
    throw new BackupError('invalidOption', `${what}. Choose a folder outside that backup.`, { option });
  }
}

/** Returns the folder and those of its parents that may be a set, innermost first. */
async function listCandidates(folder: string): Promise<string[]> {
  const path = (traitsOf(folder).isOnDisk ? await ifExists(resolveLinks(folder)) : undefined) ?? resolvePath(folder);
  // A stream's folder in `data` is two levels below its set.
  const candidates = [path, parentOf(path), parentOf(parentOf(path))];
  if (traitsOf(path).isOnDisk) return candidates;
  // Credentials may be limited to a prefix, so a parent is read only if a name suggests a set.
  return candidates.filter((each) => listPossibleSets(path).includes(each) || isSetFolderName(basename(each)));
}

/** Returns whether a folder is a set. A damaged manifest counts, but another program's manifest does not. */
async function isBackupSet(path: string): Promise<boolean> {
  if (isPartialFolderName(basename(path))) return true;
  if (!(await hasSetManifest(path))) return false;
  return await readManifest(path).then(
    () => true,
    (error: unknown) => toFileProblem(error).code !== 'notABackup',
  );
}
