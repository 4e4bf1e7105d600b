import { createHash, hash } from 'node:crypto';
import { closeSync, constants, fdatasyncSync, fsyncSync, openSync, writeSync } from 'node:fs';
import { lstat, mkdir, open, rmdir, stat } from 'node:fs/promises';
import { dirname, win32 } from 'node:path';
import { BackupError } from '../errors';
import { systemErrorCodeOf, withFileErrors } from './fileError';
import { ifExists } from './readJson';

/** A file that was written. Its name is relative to a folder that the caller defines. */
export interface WrittenFile {
  name: string;
  /** Size in bytes. */
  size: number;
  /** SHA-256 digest in lowercase hex. */
  sha256: string;
}

/** Owner-only file permissions, because a backup contains message data. */
export const privateFileMode = 0o600;
export const privateFolderMode = 0o700;

/** Flags that create a file for writing, and fail if the path exists, even as a symbolic link. */
export const exclusiveCreateFlags = constants.O_CREAT | constants.O_EXCL | constants.O_WRONLY;

/**
 * Creates an owner-only folder and any missing parents. Returns the topmost folder that was created, spelled as in
 * `path`, or undefined if the folder already existed.
 */
export async function createPrivateFolder(path: string): Promise<string | undefined> {
  const action = 'create the folder';
  return await withFileErrors(action, path, async () => {
    try {
      const created = await mkdir(path, { recursive: true, mode: privateFolderMode });
      return created === undefined ? undefined : findCreatedAncestor(path, created);
    } catch (error) {
      // On Windows, `mkdir` fails with EPERM for the root of a drive.
      if ((await stat(path).catch(() => undefined))?.isDirectory() === true) return undefined;
      throw (await diagnoseMkdirFailure(action, path)) ?? error;
    }
  });
}

/**
 * Returns the ancestor of `path` that `mkdir` reported as created, or `path` if none matches. On Windows, Node.js 22
 * reports it with the prefix `\\?\`, which never equals a path of the caller.
 */
function findCreatedAncestor(path: string, created: string): string {
  const normalize = (each: string) => win32.normalize(each.replace(/^\\\\\?\\UNC\\/, '\\\\').replace(/^\\\\\?\\/, ''));
  for (let ancestor = path; ancestor !== dirname(ancestor); ancestor = dirname(ancestor))
    if (normalize(ancestor) === normalize(created)) return ancestor;
  return path;
}

/**
 * Finds the real cause of a failed recursive `mkdir`. Node.js reports a read-only disk as a missing folder, and a
 * dangling link as a file. Returns undefined if the original error is accurate.
 */
async function diagnoseMkdirFailure(action: string, path: string): Promise<unknown> {
  let existingAncestor = path;
  let firstMissing = path;
  while ((await ifExists(lstat(existingAncestor))) === undefined && dirname(existingAncestor) !== existingAncestor)
    [existingAncestor, firstMissing] = [dirname(existingAncestor), existingAncestor];
  if ((await ifExists(stat(existingAncestor))) === undefined) {
    const text = `Could not ${action} (${path}): ${existingAncestor} is a broken symbolic link. Fix the link, or choose another folder.`;
    return new BackupError('fileAccess', text);
  }
  if (existingAncestor === path) return undefined;
  try {
    await mkdir(firstMissing);
    await rmdir(firstMissing);
    return undefined;
  } catch (error) {
    return error;
  }
}

/** Writes a new file from bytes, a string or a stream of strings. The data is durable only after {@link flush}. */
export async function writePrivateFile(
  path: string,
  content: Uint8Array | string | AsyncIterable<string>,
  action = 'write the file',
): Promise<Omit<WrittenFile, 'name'>> {
  const hash = createHash('sha256');
  let size = 0;
  await withFileErrors(action, path, async () => {
    const file = await open(path, exclusiveCreateFlags, privateFileMode);
    try {
      for await (const piece of typeof content === 'string' || content instanceof Uint8Array ? [content] : content) {
        const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
        await file.writeFile(bytes);
        hash.update(bytes);
        size += bytes.length;
      }
    } finally {
      await file.close();
    }
  });
  return { size, sha256: hash.digest('hex') };
}

/** Writes a new file synchronously, and flushes it to disk unless the caller opts to flush it later. */
export function writePrivateFileSync(
  path: string,
  content: string | Uint8Array,
  shouldFlush = true,
): Omit<WrittenFile, 'name'> {
  const bytes = typeof content === 'string' ? Buffer.from(content) : content;
  const file = openSync(path, exclusiveCreateFlags, privateFileMode);
  try {
    writeAllSync(file, bytes);
    if (shouldFlush) fsyncSync(file);
  } finally {
    closeSync(file);
  }
  return { size: bytes.length, sha256: sha256Of(bytes) };
}

/** Writes all bytes. On a nearly full disk, a single write can be partial without reporting an error. */
export function writeAllSync(file: number, bytes: Uint8Array): void {
  for (let bytesWritten = 0; bytesWritten < bytes.length;) bytesWritten += writeSync(file, bytes, bytesWritten);
}

/** Error codes from Windows and from network file systems that neither support nor need flushing a folder. */
const folderFlushUnsupportedCodes = ['EINVAL', 'ENOTSUP', 'EISDIR', 'EPERM'];

/** Flushes a file or folder to disk. */
export async function flush(path: string, kind: 'file' | 'folder'): Promise<void> {
  await withFileErrors('flush to disk', path, async () => {
    try {
      const handle = await open(path, kind === 'file' ? 'r+' : 'r');
      try {
        await handle.sync();
      } finally {
        await handle.close();
      }
    } catch (error) {
      if (kind === 'file' || !folderFlushUnsupportedCodes.includes(systemErrorCodeOf(error) ?? '')) throw error;
    }
  });
}

/** Synchronously flushes the data written to a file so far. */
export function flushSync(path: string): void {
  const file = openSync(path, 'r+');
  try {
    fdatasyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Returns the SHA-256 digest of `bytes` in lowercase hex. */
export function sha256Of(bytes: Uint8Array): string {
  return hash('sha256', bytes);
}
