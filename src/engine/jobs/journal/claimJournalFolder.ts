import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { formatSetFolderName, operationsFolderName } from '../../backupSet/layout/layout';
import { claimFolder, type Heartbeat } from '../../disk/owner';
import { createPrivateFolder, writePrivateFile } from '../../disk/privateFile';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';

/**
 * Creates a folder for the record of an operation or a run. This process owns it, and git ignores it.
 *
 * @param location Absolute path of the backup location.
 * @throws BackupError `fileAccess`, `diskFull`
 */
export async function claimJournalFolder(
  location: string,
  startedAt: Date,
  suffix = '',
): Promise<{ folder: string; heartbeat: Heartbeat }> {
  const name = `${formatSetFolderName(startedAt)}-${randomBytes(4).toString('hex')}${suffix}`;
  const folder = join(location, operationsFolderName, name);
  await createPrivateFolder(folder);
  try {
    await writePrivateFile(join(folder, '.gitignore'), '*\n');
    return { folder, heartbeat: await claimFolder(folder) };
  } catch (error) {
    await removeWithRetry(folder, { recursive: true, force: true }).catch(() => undefined);
    throw error;
  }
}
