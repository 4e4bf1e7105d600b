import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { partialFolderName, formatSetFolderName } from '../../backupSet/layout/layout';
import { removeRemoteSet } from '../../backupSet/remote/removeRemoteSet';
import { withFileErrors } from '../../disk/fileError';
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
    await renameWithRetry(directory, partialPath);
    await removeWithRetry(partialPath, { recursive: true, force: true });
  });
}
