import { randomBytes } from 'node:crypto';
import { stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { flush, privateFileMode } from '../../disk/privateFile';
import { ifExists } from '../../disk/readJson';
import { removeWithRetry, renameWithRetry } from '../../disk/retryWhileFileBusy';
import { resolveLinks } from '../../disk/resolveLinks';
import { BackupError } from '../../errors';

/**
 * Streams content into a temporary file, and renames it once the content is complete. A new file is private, and a
 * replaced file keeps its permissions as far as the umask allows.
 *
 * @throws BackupError `fileAccess`, `diskFull`, or the error of `content`. The file is then unchanged.
 */
export async function saveToFile(path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  await withFileErrors('write the file', path, async () => {
    const existing = await ifExists(stat(path));
    // A rename would replace a device or a pipe instead of writing to it.
    if (existing?.isFile() === false)
      throw new BackupError('fileAccess', `Cannot save to ${path}, because it is not a regular file. Choose a file.`);
    const target = existing === undefined ? path : await resolveLinks(path);
    const temporaryPath = join(dirname(target), `.${randomBytes(6).toString('hex')}.tmp`);
    try {
      await writeFile(temporaryPath, content, { flag: 'wx', mode: (existing?.mode ?? privateFileMode) & 0o777 });
      await flush(temporaryPath, 'file');
      await renameWithRetry(temporaryPath, target);
    } finally {
      await removeWithRetry(temporaryPath, { force: true });
    }
  });
}
