/** Checks of single files that work in local folders and in object storage. */
import { lstat, readlink, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readLeadingBytes } from '../disk/compressionFormat';
import { withFileErrors } from '../disk/fileError';
import { ifExists } from '../disk/readJson';
import { assertInsideFolder, resolveLinks } from '../disk/resolveLinks';
import { BackupError, toBackupError } from '../errors';
import { isRemote, parseS3Address } from './address';
import { isStorageFailure } from './storage';
import { storageOf } from './storageOf';

/** Returns whether a local file or folder, or an object, exists. */
export async function pathExists(path: string): Promise<boolean> {
  if (!isRemote(path)) return (await ifExists(stat(path))) !== undefined;
  return parseS3Address(path).key !== '' && (await storageOf(path).stat(path)) !== undefined;
}

/** Returns a value that changes when a file is modified or replaced, or `absent`. For an object, it is the ETag. */
export async function readStoredFingerprint(path: string): Promise<string> {
  const found = storageOf(path).stat(path);
  return (await (isRemote(path) ? found : found.catch(() => undefined)))?.version ?? 'absent';
}

/**
 * Checks that a file is not a link that leads out of a folder. Object storage has no links.
 *
 * @throws BackupError `archiveMismatch`, `fileAccess`
 */
export async function assertNoLinkOutside(folder: string, file: string): Promise<void> {
  if (!isRemote(file)) await assertInsideFolder(folder, file);
}

/**
 * Converts an error into the problem of one file or folder.
 *
 * @throws The error itself if it is a failure of the store, which reveals nothing about the file.
 */
export function toFileProblem(error: unknown): BackupError {
  if (isStorageFailure(error)) throw error;
  return toBackupError(error);
}

/** Returns the error for a remote file that can be read only from a local disk. */
export function localOnlyError(path: string): BackupError {
  const text =
    `${path} cannot be read from object storage, because only backup sets, stream folders and tar files of them are read there. ` +
    'Download it, and choose the local copy.';
  return new BackupError('notSupported', text);
}

/**
 * Checks that neither a path nor one of its parents is a link to something that does not exist.
 *
 * @throws BackupError `fileAccess`
 */
export async function assertNotBrokenLink(path: string): Promise<void> {
  if (isRemote(path)) return;
  if ((await ifExists(stat(path)).catch(() => 'inaccessible')) !== undefined || dirname(path) === path) return;
  const target = await readlink(path).catch(() => undefined);
  if (target === undefined) return await assertNotBrokenLink(dirname(path));
  const text = `${path} is a link to ${target}, which does not exist. Mount the disk that it is on, or fix the link.`;
  throw new BackupError('fileAccess', text);
}

/** Returns the path with all links resolved, or unchanged if it cannot be resolved. */
export async function realPathOf(path: string): Promise<string> {
  return isRemote(path) ? path : await resolveLinks(path).catch(() => path);
}

/** Returns whether a path is a symbolic link. */
export async function isLink(path: string): Promise<boolean> {
  return !isRemote(path) && (await ifExists(lstat(path)))?.isSymbolicLink() === true;
}

/** Returns the size of a file, or undefined if it does not exist. */
export async function readStoredSize(path: string): Promise<number | undefined> {
  return (await (isRemote(path) ? storageOf(path).stat(path) : ifExists(stat(path))))?.size;
}

/**
 * Reads a file up to a limit. A special file has no contents.
 *
 * @throws BackupError `fileAccess`; `limitExceeded` for a larger object, or an error of object storage.
 */
export async function readStoredStart(path: string, maxBytes: number): Promise<Buffer> {
  if (isRemote(path)) return await storageOf(path).read(path, maxBytes);
  const stats = await withFileErrors('read the file', path, () => stat(path));
  if (stats.size === 0 || !stats.isFile()) return Buffer.alloc(0);
  return await readLeadingBytes(path, Math.min(stats.size, maxBytes));
}
