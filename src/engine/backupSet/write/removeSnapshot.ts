import { dirname, join } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';
import { backupJsonName } from '../layout/layout';

/**
 * Removes a stream's archive and `backup.json` from an unfinished set, to make room for rewritten ones.
 *
 * @throws BackupError `fileAccess`
 */
export async function removeSnapshot(archivePath: string): Promise<void> {
  for (const path of [archivePath, join(dirname(archivePath), backupJsonName)]) {
    await withFileErrors('replace the file', path, () => removeWithRetry(path));
  }
}
