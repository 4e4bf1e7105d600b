import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { manifestName, partialFolderName, formatSetFolderName } from '../../backupSet/layout/layout';
import { removeRemoteSet } from '../../backupSet/remote/removeRemoteSet';
import { ignoreDiskFull, withFileErrors } from '../../disk/fileError';
import { removeWithRetry, renameWithRetry } from '../../disk/retryWhileFileBusy';
import { isRemote, resolvePath } from '../../storage/address';
import { assertSetNotInUse } from './assessSetDeletion';

/**
 * Permanently deletes a backup set. A local set is first renamed to a partial set, so that if the deletion is interrupted,
 * the remainder is not treated as a backup and is offered for removal.
 *
 * @throws BackupError An error of the storage or of `assertSetNotInUse`.
 */
export async function deleteSet(directory: string): Promise<void> {
  const manifest = await assertSetNotInUse(directory);
  if (isRemote(directory)) return await removeRemoteSet(resolvePath(directory));
  const time = formatSetFolderName(new Date(manifest?.started ?? Date.now()));
  const partialPath = partialFolderName(join(dirname(directory), time), randomBytes(4).toString('hex'));
  await withFileErrors('delete the backup', directory, async () => {
    const rename = () => renameWithRetry(directory, partialPath).then(() => partialPath, ignoreDiskFull);
    let remainder = await rename();
    if (remainder === undefined) {
      // The new name needs a block. Deleting the manifest frees one, and keeps the remainder from counting as a backup.
      await removeWithRetry(join(directory, manifestName));
      remainder = (await rename()) ?? directory;
    }
    await removeWithRetry(remainder, { recursive: true, force: true });
  });
}
