import { type FileState, type FolderRemoval, type RequestOptions } from '../../storage/storage';
import type { FolderListing } from '../layout/listFolder';
import { type Manifest, type ManifestFileEntry } from '../manifest/manifest';
import { type BackupSetWriter, type CreateSetOptions } from '../write/writeSet';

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
  lockForReading(path: string): Promise<() => Promise<void>>;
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

  /** Returns a sentence that explains why a prune must leave a set alone, if there is a reason. */
  findRemovalObstacle(set: string): Promise<string | undefined>;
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
   * @throws BackupError `fileAccess` or `notABackup` if the set no longer exists.
   */
  deleteSet(set: string, started: Date): Promise<void>;
  /** Removes the remains of the interrupted runs and deletions in a context's folder. Never throws. */
  removeLeftovers(contextFolder: string, options: SurveyOptions): AsyncGenerator<Leftover, void>;
}
