import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { removeWithRetry, withFileErrors } from '../../../disk/fileError';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import { gitIgnoreName, hideFromGit } from '../../../disk/gitIgnore';
import { claimFolder, ownerFile } from '../../../disk/owner';
import { createPrivateFolder, flush } from '../../../disk/privateFile';
import { BackupError } from '../../../errors';
import { formatBytes } from '../../../util/text/format';
import { formatSetFolderName, partialFolderName } from '../../layout/layout';
import { alreadyExistsError, moveUnlessExists, removeWithEmptyParents } from '../../write/moveIntoPlace';
import type { SetCopy } from '../location';

/**
 * Writes a copy into a temporary folder next to its final path, and renames it.
 *
 * @throws BackupError `archiveMismatch`, `diskFull`, `fileAccess`, `cancelled`, or an error of the source's storage.
 */
export async function copyIntoFolder(copy: SetCopy): Promise<void> {
  const { sourceLocation, directory, started, bytes } = copy;
  await assertFreeSpace(dirname(dirname(directory)), bytes);
  // Use the timestamp name even for a renamed set, so that the folder is recognized as a partial set.
  const partial = partialFolderName(
    join(dirname(directory), formatSetFolderName(started)),
    randomBytes(4).toString('hex'),
  );
  const topmostCreated = (await createPrivateFolder(partial)) ?? partial;
  try {
    // The copy gets its own `.gitignore`, because that of the source may have been edited or deleted.
    await hideFromGit(partial);
    await flush(join(partial, gitIgnoreName), 'file');
    const files = copy.files.filter(({ path }) => path !== gitIgnoreName);
    const heartbeat = await claimFolder(partial);
    try {
      await sourceLocation.exportFiles({ ...copy, files }, partial);
    } finally {
      await heartbeat.stop();
    }
    await withFileErrors('finish the copy', partial, () => removeWithRetry(join(partial, ownerFile), { force: true }));
    await flush(partial, 'folder');
    if (!(await moveUnlessExists(partial, directory))) throw alreadyExistsError(directory);
    await flush(dirname(directory), 'folder').catch(() => undefined);
  } catch (error) {
    await removeWithEmptyParents(partial, topmostCreated);
    throw error;
  }
}

async function assertFreeSpace(target: string, bytes: number): Promise<void> {
  const free = await readFreeDiskBytes(target);
  if (free >= bytes) return;
  const text = `Not enough disk space: the backup needs ${formatBytes(bytes)}, but ${target} has only ${formatBytes(free)} free.`;
  throw new BackupError('diskFull', `${text} Free some space or choose another folder, then try again.`);
}
