import { stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { BackupError } from '../errors';
import { withFileErrors } from './fileError';
import { flush, privateFileMode } from './privateFile';
import { ifExists } from './readJson';
import { writeThenRename } from './replaceFile';
import { resolveLinks } from './resolveLinks';

/** A file that is being saved. It can be passed to another thread. */
export interface PendingFile {
  path: string;
  temporaryPath: string;
  mode: number;
}

/**
 * Lets `write` create a temporary file with {@link writePendingFile}, and renames it once it is complete. A new file is
 * private, and a replaced file keeps its permissions as far as the umask allows.
 *
 * @throws BackupError `fileAccess`, `diskFull`, or the error of `write`. The file is then unchanged.
 */
export async function saveToFile<T>(path: string, write: (file: PendingFile) => Promise<T>): Promise<T> {
  return await withFileErrors('write the file', path, async () => {
    const existing = await ifExists(stat(path));
    // A rename would replace a device or a pipe instead of writing to it.
    if (existing?.isFile() === false)
      throw new BackupError('fileAccess', `Cannot save to ${path}, because it is not a regular file. Choose a file.`);
    if ((await ifExists(stat(dirname(path)))) === undefined) {
      const text = `Cannot save to ${path}, because its folder does not exist. Create the folder, or choose another path.`;
      throw new BackupError('fileAccess', text);
    }
    const target = existing === undefined ? path : await resolveLinks(path);
    const mode = (existing?.mode ?? privateFileMode) & 0o777;
    return await writeThenRename(target, (temporaryPath) => write({ path, temporaryPath, mode }));
  });
}

/** @throws BackupError `fileAccess`, `diskFull`, or the error of `content` */
export async function writePendingFile(
  { path, temporaryPath, mode }: PendingFile,
  content: AsyncIterable<Uint8Array>,
): Promise<void> {
  await withFileErrors('write the file', path, () => writeFile(temporaryPath, content, { flag: 'wx', mode }));
  await flush(temporaryPath, 'file');
}
