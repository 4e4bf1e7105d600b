import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { ignoreDiskFull, withFileErrors } from '../../disk/fileError';
import { removeHiddenFolder } from '../../disk/gitIgnore';
import { removeWithRetry, renameWithRetry } from '../../disk/retryWhileFileBusy';
import { formatSetFolderName, manifestName, partialFolderName } from '../layout/layout';

/** Renames a set to a partial set first, so that the remains of an interrupted deletion are offered for removal. */
export async function deleteSetFolder(set: string, started: Date): Promise<void> {
  const partialPath = partialFolderName(
    join(dirname(set), formatSetFolderName(started)),
    randomBytes(4).toString('hex'),
  );
  await withFileErrors('delete the backup', set, async () => {
    const rename = () => renameWithRetry(set, partialPath).then(() => partialPath, ignoreDiskFull);
    let remainder = await rename();
    if (remainder === undefined) {
      // The new name needs a block. Deleting the manifest frees one, and keeps the remainder from counting as a backup.
      await removeWithRetry(join(set, manifestName));
      remainder = (await rename()) ?? set;
    }
    await removeHiddenFolder(remainder);
  });
}
