import { isBackupError } from '../errors';

/** A file or object. */
export interface StoredFile {
  /** Path relative to the listed folder, with forward slashes. For a single file, its name. */
  name: string;
  size: number;
  /** Modification time by the store's clock, in milliseconds since 1970. */
  modified: number;
  /** Value that changes when the file is replaced or modified. In object storage, the ETag without quotes. */
  version: string;
  /**
   * Present if the object is in an archive storage class and must be thawed before it can be read. Only a read is proof:
   * some services omit from listings that an object has been thawed, and no listing shows the archive tiers of
   * Intelligent-Tiering. `stat` detects a thawed object on every service.
   */
  archived?: true;
}

export type FileState = Omit<StoredFile, 'name'>;

/** The contents of a folder, sorted by name. Both lists are empty if the folder does not exist. */
export interface StorageListing {
  files: StoredFile[];
  /** Names of the direct subfolders. Empty in a recursive listing. Some services also list emptied prefixes. */
  folders: string[];
  /** Time of the listing by the store's clock, in milliseconds since 1970. */
  time: number;
  /** Present if `maxFiles` ended the listing: the name of the last entry that the store returned. */
  continuesAfter?: string;
}

export interface RequestOptions {
  signal?: AbortSignal | undefined;
}

export interface ListOptions extends RequestOptions {
  recursive?: boolean;
  /** With `recursive`, a store may omit the files up to this name, and the files in folders up to this name. */
  after?: string;
  /** With `recursive`, a store may end the listing after the request that reaches this number of files. */
  maxFiles?: number;
}

export interface FileTransferOptions extends RequestOptions {
  /** Called with the number of bytes transferred so far. */
  onProgress?: ((bytes: number) => void) | undefined;
}

/** A file that was transferred. `sha256` is the hash of the transferred bytes, in lowercase hex. */
export type TransferredFile = Pick<StoredFile, 'size' | 'version'> & { sha256: string };

export interface FolderRemoval {
  /** Sentences for the user, if the parts of interrupted uploads may remain: why, and what removes them. */
  remainingParts?: string;
}

/**
 * The files of a backup location, in a local folder or in object storage. Paths are described in `address.ts`.
 *
 * Every method can throw a BackupError: `fileAccess` or `diskFull` for a problem with one file, `storageDenied` or
 * `storageUnavailable` for a problem with the store, and `cancelled`. `read` and `download` throw `archived` for an object
 * that must be thawed first. A failure is never reported as a missing file or an empty folder.
 */
export interface Storage {
  list(folder: string, options?: ListOptions): Promise<StorageListing>;
  /** Returns the size, time and version of a file, or undefined if it does not exist. */
  stat(path: string, options?: RequestOptions): Promise<StoredFile | undefined>;
  /**
   * Reads a whole file.
   *
   * @throws BackupError `fileAccess` if it does not exist; `limitExceeded` if it is larger than `maxBytes`.
   */
  read(path: string, maxBytes: number, options?: RequestOptions): Promise<Buffer>;
  /** Atomically creates or replaces a small file, and creates its folders. */
  write(path: string, content: string | Uint8Array, options?: RequestOptions): Promise<void>;
  /** Atomically creates or replaces a file with a copy of a local file. */
  upload(localFile: string, path: string, options?: FileTransferOptions): Promise<TransferredFile>;
  /** Copies a file to a new, private local file in an existing folder. Leaves nothing behind after a failure. */
  download(path: string, localFile: string, options?: FileTransferOptions): Promise<TransferredFile>;
  /** Removes a file if it exists. */
  remove(path: string, options?: RequestOptions): Promise<void>;
  /** Removes those of the files in a folder that exist, with few requests. Their names may contain forward slashes. */
  removeAll(folder: string, names: readonly string[], options?: RequestOptions): Promise<void>;
  /** Removes a folder with its contents, including the parts of interrupted uploads, if it exists. */
  removeFolder(folder: string, options?: RequestOptions): Promise<FolderRemoval>;
}

/** Returns whether a write failed because the credentials or the address allow only reading. */
export function isReadOnlyFailure(error: unknown): boolean {
  return isBackupError(error) && error.code === 'storageDenied' && !error.isOverQuota;
}

/**
 * Returns whether an error is a failure of the store or of the access to it. Such an error says nothing about a backup,
 * so it must never be ignored or reported as damage.
 */
export function isStorageFailure(error: unknown): boolean {
  return isBackupError(error) && (error.code === 'storageUnavailable' || error.code === 'storageDenied');
}
