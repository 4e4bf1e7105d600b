import { randomBytes } from 'node:crypto';
import { lstat, open, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { foldCase } from '../util/text/foldCase';
import { withFileErrors } from './fileError';
import { exclusiveCreateFlags, flush, privateFileMode } from './privateFile';
import { ifExists } from './readJson';
import { resolveLinks } from './resolveLinks';
import { removeWithRetry, renameWithRetry } from './retryWhileFileBusy';

/**
 * Atomically creates or replaces a file, by default with owner-only permissions. The content is written to a temporary file in the
 * same folder, flushed and renamed, so a reader sees either the old or the new contents, even after a power failure. If
 * `path` is a symbolic link, the link is kept and its target is replaced.
 *
 * @throws BackupError `fileAccess`, `diskFull`. The file is then unchanged.
 */
export async function replaceFile(path: string, content: string | Uint8Array, mode = privateFileMode): Promise<void> {
  await withFileErrors('write the file', path, async () => {
    const target = (await ifExists(resolveLinks(path))) ?? path;
    await writeThenRename(target, (temporaryPath) => writeAndFlush(temporaryPath, content, mode));
    // The contents are already on disk. If this flush fails, only the rename may be persisted late.
    await flush(dirname(target), 'folder').catch(() => undefined);
  });
}

/** Returns a random hidden path next to `path`. It omits the name of `path`, which may already have the maximum length. */
export function createTemporaryPath(path: string): string {
  return join(dirname(path), `.${randomBytes(6).toString('hex')}.tmp`);
}

/** Calls `write` to create and flush a temporary file, then renames it to `path`. Removes it after a failure. */
export async function writeThenRename<T>(path: string, write: (temporaryPath: string) => Promise<T>): Promise<T> {
  const temporaryPath = createTemporaryPath(path);
  try {
    const result = await write(temporaryPath);
    await renameWithRetry(temporaryPath, path);
    return result;
  } catch (error) {
    await removeWithRetry(temporaryPath, { force: true }).catch(() => undefined);
    throw error;
  }
}

async function writeAndFlush(path: string, content: string | Uint8Array, mode: number): Promise<void> {
  const file = await open(path, exclusiveCreateFlags, mode);
  try {
    await file.writeFile(content);
    // The umask may have removed required permissions. Call chmod only if needed, because some file systems reject
    // it.
    if (((await file.stat()).mode & mode) !== mode) await file.chmod(mode);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Returns whether another entry of `folder` prevents renaming the existing entry `from` to `to`. On a case-insensitive
 * volume, `to` may be `from` itself in another spelling. Inodes cannot show that, because some drivers give each spelling
 * its own.
 *
 * @throws The file system error.
 */
export async function isRenameTargetTaken(folder: string, from: string, to: string): Promise<boolean> {
  if ((await ifExists(lstat(join(folder, to)))) === undefined) return false;
  const folded = foldCase(to);
  if (from === to || foldCase(from) !== folded) return true;
  return (await readdir(folder)).filter((name) => foldCase(name) === folded).length > 1;
}
