import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { retryWhileFileBusy } from '../../disk/renameWithRetry';
import { archiveNames, backupJsonName } from '../layout/layout';

/**
 * Removes the V2 archive and `backup.json` from a stream's folder in an unfinished set, to make room for rewritten ones.
 *
 * @throws BackupError `fileAccess`
 */
export async function removeSnapshot(folder: string): Promise<void> {
  for (const name of [archiveNames.v2, backupJsonName]) {
    const path = join(folder, name);
    await withFileErrors('replace the file', path, () => retryWhileFileBusy(() => rm(path)));
  }
}
