import { statfs } from 'node:fs/promises';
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
