import { access, constants, stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { contextFolderName } from '../../../engine';
import type { BackupSets } from '../../services/backups/backupSets';

export type FolderListing = Pick<BackupSets, 'folders' | 'list'>;

/** Returns the folders that the user added to the Backups view and that can receive new backups. */
export async function listFolderLocations(sets: FolderListing): Promise<string[]> {
  const added = sets.folders().flatMap(({ path, opened }) => (opened ? path : []));
  const accepted = await Promise.all(added.map((folder) => canReceiveBackups(sets, folder)));
  return added.filter((_, index) => accepted[index]);
}

/** Returns whether a folder is writable, and is neither a backup nor the folder of one context's backups. */
export async function canReceiveBackups(sets: FolderListing, folder: string): Promise<boolean> {
  try {
    await access(folder, constants.W_OK);
    if (!(await stat(folder)).isDirectory()) return false;
    return !(await sets.list(folder)).some(
      (backup) =>
        backup.path === folder ||
        (backup.kind === 'set' &&
          dirname(backup.path) === folder &&
          basename(folder) === contextFolderName(backup.summary.context)),
    );
  } catch {
    return false;
  }
}
