import { constants } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemErrorCodeOf, fileError } from './fileError';

/**
 * Returns the disk space in bytes that is available to this user at `path`. If the path does not exist, uses its
 * nearest existing ancestor.
 *
 * @throws BackupError `fileAccess`
 */
export async function readFreeDiskBytes(path: string): Promise<number> {
  for (let folder = path; ; folder = dirname(folder)) {
    try {
      const { bavail, bsize } = await statfs(folder);
      return bavail * bsize;
    } catch (error) {
      if (systemErrorCodeOf(error) !== 'ENOENT' || folder === dirname(folder)) {
        throw fileError(error, 'determine free disk space', folder);
      }
    }
  }
}

/** Returns whether the disk of an existing folder is writable, but has no block or no inode left for users. Never throws. */
export async function isOnFullDisk(folder: string): Promise<boolean> {
  const disk = await statfs(folder).catch(() => undefined);
  if (disk === undefined) return false;
  // Some file systems report totals of zero, and read-only images report no free space.
  const isExhausted = (disk.blocks > 0 && disk.bavail <= 0) || (disk.files > 0 && disk.ffree <= 0);
  return isExhausted && (await access(folder, constants.W_OK).catch(systemErrorCodeOf)) !== 'EROFS';
}
