import { realpath as realpathInJavaScript } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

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
