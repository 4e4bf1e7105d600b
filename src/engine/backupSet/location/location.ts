import type { PlainError } from '../../errors';
import type { FileState, FolderRemoval, RequestOptions } from '../../storage/storage';
import type { FolderListing } from '../layout/listFolder';
import type { Manifest, ManifestFileEntry } from '../manifest/manifest';
import type { BackupSetWriter, CreateSetOptions } from '../write/writeSet';

/** The state of each file by its path in the set. */
export type FileStates = ReadonlyMap<string, FileState>;

/** The contents of a folder that is named like a set: a manifest of some version, other files only, or nothing. */
export type SetPresence = { manifestVersion: string } | 'noManifest' | 'empty';

export interface SurveyOptions extends RequestOptions {
  /** Returns whether the caller knows a set already, so that it need not be examined if that costs a request. */
  isKnown?: (name: string) => boolean;
}

export interface CheckFileOptions extends RequestOptions {
  /** Called with the size of each chunk that was hashed. */
  onRead?: ((bytes: number) => void) | undefined;
}

export interface ScanOptions extends RequestOptions {
  /** Whether the thread may be blocked for a moment at a time, which makes a folder several times as fast. Default: false. */
  mayBlock?: boolean | undefined;
}

/** The progress of writing a set, as its location has recorded it. */
export interface WriteRecord {
  /** Returns whether a file may have been written after the backup. */
  isModified: (path: string) => boolean;
  /** Whether no process is still uploading the set, or has begun to delete it. */
  isSettled: boolean;
}

/** The outcome of removing the remains of an interrupted run. */
export interface Leftover extends FolderRemoval {
  path: string;
  /** Present if the remains could not be removed. */
  error?: unknown;
}

/** A file of a backup set to copy. */
export interface CopiedFile {
  /** Path relative to the set's folder, with forward slashes. */
  path: string;
  size: number;
  /** Hash from the manifest, or undefined if the manifest does not list the file. */
  sha256?: string;
}

/**
 * Runs the step that makes a set appear or disappear, as soon as the order of a chain allows it. Throws without running the
 * step if that will never be the case.
 */
export type InOrder = (step: () => Promise<void>) => Promise<void>;

/** The position of a copy among the concurrent copies of a chain. Both functions throw if an older copy has failed. */
export interface CopyOrder {
  /** Waits until the older copies have all their files. Call it when this copy has its own, and before it checks them. */
  awaitOlderFiles: () => Promise<void>;
  /** Runs the step that lists the copy, after the older copies are listed. */
  list: InOrder;
}

/** The order of a set that depends on no concurrent work. */
export const immediately: InOrder = (step) => step();

/** A copy of a set that is about to be written. */
export interface SetCopy {
  source: string;
  sourceLocation: Location;
  /** Path of the copy. */
  directory: string;
  /** Start time of the backup. */
  started: Date;
  /** The files to copy. The manifest is last, so that an incomplete copy never looks like a set. */
  files: CopiedFile[];
  bytes: number;
  /** Called with the number of bytes copied so far. */
  onProgress: (bytes: number) => void;
  /** Copies and verifies files of a source on this computer, off the main thread. */
  copyInWorker: (files: CopiedFile[], folder: string) => Promise<void>;
  order: CopyOrder;
  signal: AbortSignal;
}

/** Access to the source of a copy through files on this computer. */
export interface LocalFiles {
  /** Calls `body` with a path that is valid until `body` ends. */
  use(file: CopiedFile, body: (localFile: string) => Promise<void>): Promise<void>;
  close(): Promise<void>;
}

/** Files of a set that a prune relies on, and the two ways to compare them with the manifest. */
export interface Rehash {
  manifest: Manifest;
  files: ManifestFileEntry[];
  /** Compares all of them off the main thread. They must be on this computer. */
  checkInWorker: () => Promise<RehashResult['problems']>;
  /** Compares some of them concurrently, with {@link Location.checkFile}. */
  check: (files: ManifestFileEntry[]) => Promise<RehashResult['problems']>;
  signal: AbortSignal;
}

export interface RehashResult {
  problems: { path: string; error: PlainError }[];
  /** The states of the intact files from before they were read. Present if no lock keeps them from being replaced. */
  intact?: FileStates;
}

export type ReleaseLock = () => Promise<void>;

export interface LockWait {
  signal: AbortSignal;
  /** Called if another process holds the lock. */
  onWait: () => void;
}

/**
 * The handling of backup sets in one kind of location. `Storage` covers single files. This interface covers what a folder
 * does with renames and locks, and a bucket with a marker and the order of its requests.
 *
 * Every method can throw an error of the storage, unless it states otherwise.
 */
export interface Location {
  /**
   * Starts a set at `<backupFolder>/<context>/<UTC time>`. Readers do not list it until it is finished.
   *
   * @throws BackupError `diskFull`, `fileAccess`, `cancelled`
   */
  createSet(options: CreateSetOptions, signal: AbortSignal): Promise<BackupSetWriter>;
  /**
   * Examines many folders in a context's folder with few requests. A folder that the result omits must be listed, unless the
   * caller knows it.
   */
  surveySets(
    contextFolder: string,
    names: readonly string[],
    options: SurveyOptions,
  ): Promise<Map<string, SetPresence>>;
  /** Returns whether a set has not been deleted. */
  hasSet(set: string): Promise<boolean>;
  /** Returns whether a process is still writing a folder among the sets. */
  isBeingWritten(folder: string): Promise<boolean>;
  /**
   * Returns whether a folder without a manifest must not be searched for other backups, because it can be a set that is
   * being written or deleted.
   */
  mayBeUnfinishedSet(listing: FolderListing): boolean;
  /** Returns whether a set that was listed without a manifest had been complete, and is therefore damaged. */
  hasLostManifest(set: string): Promise<boolean>;
  /**
   * Checks that a folder is not, or is not part of, a set that is being written or deleted under its final name. The
   * files that exist would pass for a complete backup of fewer streams.
   *
   * @throws BackupError `notABackup`
   */
  assertNotUnfinished(folder: string): Promise<void>;

  /**
   * Keeps the set that contains a path from being deleted or renamed until the returned function is called, as far as the
   * location has locks. Never throws.
   */
  lockForReading(path: string): Promise<ReleaseLock>;
  /**
   * Checks that a set was not deleted while it was being read. Call it before reporting a file of the set as missing.
   *
   * @throws BackupError `changedMeanwhile`
   */
  assertNotDeleted(set: string): Promise<void>;

  /**
   * Returns the state of each file of a set.
   *
   * @param visit Called with each folder that can be watched, before it is listed.
   */
  readFileStates(set: string, visit?: (folder: string) => void): Promise<FileStates>;
  /**
   * Yields the states of the files of many sets in one folder, in batches by name, as far as that is cheaper than
   * {@link readFileStates}. The caller reads the omitted sets itself.
   */
  scanSets(
    contextFolder: string,
    names: readonly string[],
    options: ScanOptions,
  ): AsyncGenerator<Map<string, FileStates>, void>;
  /** Returns how files that were written after the backup are recognized. */
  readWriteRecord(set: string, files: FileStates): Promise<WriteRecord>;
  /** The explanation for an archive that was written after the backup. */
  readonly modifiedReason: string;
  /**
   * Compares a file with its size and SHA-256 in the manifest. A JSON file matches even if its encoding or line endings
   * were converted.
   *
   * @throws BackupError `archiveMismatch`, `archiveTruncated`, `fileAccess`
   */
  checkFile(set: string, file: ManifestFileEntry, options: CheckFileOptions): Promise<void>;
  /**
   * Prepares a verification of a whole set.
   *
   * @returns The function to call if every file matches the manifest. It keeps the files from counting as modified, unless
   * they were replaced during the verification. It never throws, and returns the error if it could not record that.
   */
  startVerification(set: string, manifest: Manifest): Promise<() => Promise<unknown>>;

  /** Returns whether something at a path rules out a new copy there. The remains of an interrupted copy do not. */
  isTaken(directory: string): Promise<boolean>;
  /**
   * Writes and verifies a copy in this location. Readers do not list it until it is complete. Never overwrites a set.
   *
   * @returns False if another process completed a set at that path before this one began to write.
   * @throws BackupError `archiveMismatch`, `diskFull`, `fileAccess`, `cancelled`
   */
  writeCopy(copy: SetCopy): Promise<boolean>;
  /**
   * Checks that the files which were added to a set after its backup can be copied to any location.
   *
   * @throws BackupError `fileAccess`
   */
  assertCopyable(set: string, added: readonly string[]): void;
  /** Writes, verifies and flushes the files of a source in this location into a local folder. Throws like {@link writeCopy}. */
  exportFiles(copy: SetCopy, folder: string): Promise<void>;
  /** Opens a source in this location for an upload. @throws BackupError `diskFull` */
  openLocalFiles(copy: SetCopy): Promise<LocalFiles>;
  /** Returns the SHA-256 of a file of a set. */
  hashFile(set: string, file: CopiedFile, signal: AbortSignal): Promise<string>;

  /** Prepares the folder in which the catalog keeps its records about the sets of a context. */
  createCatalogFolder(contextFolder: string): Promise<void>;
  /**
   * Excludes other prunes from a context's folder, as far as the location has locks.
   *
   * @param wait If absent, the result is undefined while another prune holds the lock.
   * @throws BackupError `diskFull`, `fileAccess`, `cancelled`
   */
  lockForPruning(contextFolder: string, wait?: LockWait): Promise<ReleaseLock | undefined>;
  /** Compares files with their manifest. Needs no private key, because the manifest has the hashes of the ciphertext. */
  rehashFiles(set: string, rehash: Rehash): Promise<RehashResult>;
  /**
   * Returns a sentence that explains why a prune must leave a set alone, if there is a reason.
   *
   * @param isAsWritten Whether the last check found the set settled and unchanged, which can save requests.
   */
  findRemovalObstacle(set: string, isAsWritten: boolean): Promise<string | undefined>;
  /**
   * Returns whether a folder has a manifest file, and checks that it may be deleted or renamed now.
   *
   * @throws BackupError `notABackup` for a symbolic link; `fileAccess` if the set is being read.
   */
  isChangeableSet(set: string): Promise<boolean>;
  /**
   * Permanently deletes a set. An interrupted deletion leaves either the intact set or remains that no reader lists.
   *
   * @param started Start time of the backup.
   * @param unlist Runs the step after which no reader lists the set. If it throws before that step, the set stays intact.
   * @throws BackupError `fileAccess` or `notABackup` if the set no longer exists.
   */
  deleteSet(set: string, started: Date, unlist?: InOrder): Promise<void>;
  /** Removes the remains of the interrupted runs and deletions in a context's folder. Never throws. */
  removeLeftovers(contextFolder: string, options: SurveyOptions): AsyncGenerator<Leftover, void>;
}
