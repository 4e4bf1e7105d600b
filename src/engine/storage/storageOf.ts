import { parseJsonObject, readJsonObject, type JsonFileLimits } from '../disk/readJson';
import { BackupError } from '../errors';
import type { JsonObject } from '../model';
import { isRemote } from './address';
import { localStorage } from './localStorage';
import type { StorageAccess } from './s3Settings';
import type { FolderRemoval, Storage, StorageListing, StoredFile, TransferredFile } from './storage';
import { StorageThread } from './storageThread';

let thread: StorageThread | undefined;

/**
 * Sets how this process reaches object storage, and cancels the requests in progress. Undefined ends all access. Loads
 * and starts nothing.
 */
export function configureStorage(access: StorageAccess | undefined): void {
  thread?.end();
  thread = access === undefined ? undefined : new StorageThread(access);
}

/** Returns the storage that holds a path. */
export function storageOf(path: string): Storage {
  if (!isRemote(path)) return localStorage;
  if (thread !== undefined) return createRemoteStorage(thread);
  throw new BackupError('storageUnavailable', `Could not access ${path}: object storage is not configured.`);
}

/**
 * Reads a local or remote file that contains a JSON object.
 *
 * @throws BackupError An error of {@link readJsonObject} or of the storage.
 */
export async function readStoredJson(path: string, limits: number | JsonFileLimits): Promise<JsonObject> {
  if (!isRemote(path)) return await readJsonObject(path, limits);
  if (typeof limits === 'number') return await parseJsonObject(await storageOf(path).read(path, limits), path);
  return await parseJsonObject(await storageOf(path).read(path, limits.maxBytes), path, limits);
}

/** Returns the storage of buckets, which forwards each call to the storage thread. */
function createRemoteStorage(thread: StorageThread): Storage {
  return {
    list: (path, { signal, ...query } = {}) =>
      thread.call({ method: 'list', path, query }, { signal }) as Promise<StorageListing>,
    stat: (path, options) => thread.call({ method: 'stat', path }, options) as Promise<StoredFile | undefined>,
    async read(path, maxBytes, options) {
      const bytes = (await thread.call({ method: 'read', path, maxBytes }, options)) as Uint8Array;
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    },
    write: (path, content, options) => thread.call({ method: 'write', path, content }, options) as Promise<void>,
    upload: (localFile, path, options) =>
      thread.call({ method: 'upload', path, localFile }, options) as Promise<TransferredFile>,
    download: (path, localFile, options) =>
      thread.call({ method: 'download', path, localFile }, options) as Promise<TransferredFile>,
    remove: (path, options) => thread.call({ method: 'remove', path }, options) as Promise<void>,
    removeAll: (path, names, options) => thread.call({ method: 'removeAll', path, names }, options) as Promise<void>,
    removeFolder: (path, options) => thread.call({ method: 'removeFolder', path }, options) as Promise<FolderRemoval>,
  };
}
