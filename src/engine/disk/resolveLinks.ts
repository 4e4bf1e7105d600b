import { realpath as realpathInJavaScript } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { join, resolve, sep } from 'node:path';
import { promisify } from 'node:util';
import { BackupError } from '../errors';
import { withFileErrors } from './fileError';

/**
 * Returns the absolute path of a file or folder with all symbolic links resolved. On Windows, the native `realpath` fails
 * with various codes on some RAM disks and virtual drives. Node's JavaScript implementation, which reads one link at a
 * time, is then used instead.
 *
 * @throws The file system error.
 */
export async function resolveLinks(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch (error) {
    const expected = await stat(path, { bigint: true });
    const resolved = await promisify(realpathInJavaScript)(path);
    if (resolved === resolve(path)) return resolved;
    // The JavaScript implementation removes `name/..` from a link's target even if `name` is a link, so its result can
    // be a different file from the one that the system opens.
    const found = await stat(resolved, { bigint: true });
    if (found.dev !== expected.dev || found.ino !== expected.ino) throw error;
    return resolved;
  }
}

/**
 * Checks that `file` resolves to a path inside `folder`. A backup set is untrusted input, so a symbolic link in it must
 * not make a restore read other files on this machine.
 *
 * @throws BackupError `archiveMismatch`, `fileAccess`
 */
export async function assertInsideFolder(folder: string, file: string): Promise<void> {
  const [root, target] = await withFileErrors('read the file', file, () =>
    Promise.all([resolveLinks(folder), resolveLinks(file)]),
  );
  if (target.startsWith(join(root, sep))) return;
  throw new BackupError('archiveMismatch', `${file} is a link to ${target}, which is outside the backup set.`);
}
