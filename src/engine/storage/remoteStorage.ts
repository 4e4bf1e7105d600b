import type { FolderRemoval, Storage, StorageListing, StoredFile, TransferredFile } from './storage';
import type { StorageThread } from './storageThread';

/** Returns the storage of buckets, which forwards each call to the storage thread. */
export function createRemoteStorage(thread: StorageThread): Storage {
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
