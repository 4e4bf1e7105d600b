import { opendir, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { BackupError, toBackupError } from '../../errors';
import { systemErrorCodeOf, withFileErrors } from '../../disk/fileError';
import { inParallel } from '../../util/async/inParallel';
import {
  archiveFileNames,
  backupJsonName,
  configFolder,
  dataFolder,
  isConfigurationFileName,
  isIncrementFileName,
  isSetFolderName,
  isSystemFolderName,
  manifestName,
  withoutDecryptedCopies,
} from './layout';
import { ifExists } from '../../disk/readJson';
import { isRemote, joinPath } from '../../storage/address';
import { storageOf } from '../../storage/storageOf';
import type { StoredFile } from '../../storage/storage';

/** The entries of a folder, classified by name without reading any file. */
export interface FolderListing {
  path: string;
  hasManifest: boolean;
  hasBackupJson: boolean;
  /** Names of a stream folder's archives, without decrypted copies. A V2 archive may be named `stream.tar.s2`. */
  archives: string[];
  files: string[];
  folders: string[];
  /** Symbolic links to folders; dangling links and link loops are in `files`. */
  linkedFolders: string[];
  /** The files by name. Present only in object storage, whose listings include sizes and versions. */
  objects?: ReadonlyMap<string, StoredFile>;
}

/** A folder's listing, or the error that prevented it. */
export type FolderListingResult = FolderListing | { path: string; problem: BackupError };

const maxConcurrentFolders = 16;

/**
 * Lists the given subfolders in order. A subfolder that has since been deleted is omitted, and one that is inaccessible
 * is returned with its error. Neither affects the others.
 *
 * @param beforeListing Called with each subfolder's path before it is listed. An error that it throws ends the search.
 */
export async function listSubfolders(
  folder: string,
  names: readonly string[],
  beforeListing?: (path: string) => void,
  signal?: AbortSignal,
): Promise<FolderListingResult[]> {
  const listings = await inParallel(names, maxConcurrentFolders, (name) => {
    beforeListing?.(joinPath(folder, name));
    return listFolderIfExists(joinPath(folder, name), signal);
  });
  return listings.filter((listing) => listing !== undefined);
}

/**
 * Lists a folder. Returns undefined if it does not exist.
 *
 * @throws BackupError Any error of object storage.
 */
export async function listFolderIfExists(path: string, signal?: AbortSignal): Promise<FolderListingResult | undefined> {
  if (isRemote(path)) return await listPrefix(path, signal);
  try {
    return await listFolder(path);
  } catch (error) {
    const problem = toBackupError(error);
    return systemErrorCodeOf(problem.cause) === 'ENOENT' ? undefined : { path, problem };
  }
}

/**
 * Lists a folder.
 *
 * @throws BackupError `fileAccess`, or an error of object storage.
 */
export async function listFolder(path: string): Promise<FolderListing> {
  if (!isRemote(path)) return await listLocalFolder(path);
  const listing = await listPrefix(path);
  if (listing !== undefined) return listing;
  const text = `Could not list the folder (${path}): it does not exist. Check the address; it may have been deleted.`;
  throw new BackupError('fileAccess', text);
}

/** Lists a folder in object storage, where a folder exists only while it has content. */
async function listPrefix(path: string, signal?: AbortSignal): Promise<FolderListing | undefined> {
  const { files, folders } = await storageOf(path).list(path, { signal });
  if (files.length + folders.length === 0) return undefined;
  const objects = new Map(files.map((file) => [file.name, file]));
  return { ...classifyEntries(path, [...objects.keys()], folders, []), objects };
}

async function listLocalFolder(path: string): Promise<FolderListing> {
  const files: string[] = [];
  const folders: string[] = [];
  const linkedFolders: string[] = [];
  await withFileErrors('list the folder', path, async () => {
    // Read the entries in batches, because a user's folder may hold a million files.
    for await (const entry of await opendir(path, { bufferSize: 512 })) {
      if (entry.isDirectory()) folders.push(entry.name);
      else if (!entry.isSymbolicLink()) files.push(entry.name);
      else if ((await stat(joinPath(path, entry.name)).catch(() => undefined))?.isDirectory())
        linkedFolders.push(entry.name);
      else files.push(entry.name);
    }
  });
  return classifyEntries(path, files, folders, linkedFolders);
}

function classifyEntries(path: string, files: string[], folders: string[], linkedFolders: string[]): FolderListing {
  return {
    path,
    hasManifest: files.includes(manifestName),
    hasBackupJson: files.includes(backupJsonName),
    archives: withoutDecryptedCopies(archiveFileNames.filter((name) => files.includes(name))),
    files: files.sort(),
    folders: folders.sort(),
    linkedFolders: linkedFolders.sort(),
  };
}

/**
 * Returns the names of the files that are named like configuration files, or none if the folder does not exist.
 *
 * @throws BackupError `fileAccess`
 */
export async function listConfigurationFileNames(folder: string): Promise<string[]> {
  return (await listOptionalFolder(folder))?.files.filter(isConfigurationFileName) ?? [];
}

/**
 * Lists a folder that need not exist.
 *
 * @throws BackupError `fileAccess`, or an error of object storage.
 */
export async function listOptionalFolder(path: string): Promise<FolderListing | undefined> {
  if (isRemote(path)) return await listPrefix(path);
  return (await ifExists(stat(path))) === undefined ? undefined : await listLocalFolder(path);
}

/** Returns the size of a file in a listed folder, or undefined if it does not exist. */
export async function readListedSize({ path, objects }: FolderListing, name: string): Promise<number | undefined> {
  return (objects === undefined ? await ifExists(stat(joinPath(path, name))) : objects.get(name))?.size;
}

/** Returns whether a folder appears to hold one stream's data, complete or not. */
export function isStreamFolder(listing: FolderListing): boolean {
  return listing.hasBackupJson || listing.archives.length > 0 || isIncrementFolder(listing);
}

/** Returns whether a folder has a file of an increment. */
export function isIncrementFolder({ files }: FolderListing): boolean {
  return files.some(isIncrementFileName);
}

/** Returns whether a folder has the name or the subfolders of a backup set, with or without a manifest. */
export function resemblesSet({ path, folders }: FolderListing): boolean {
  return isSetFolderName(basename(path)) || (folders.includes(dataFolder) && folders.includes(configFolder));
}

/** Returns whether other software added a folder, such as `@eaDir`, that is not the folder of a stream with that name. */
export function isSystemFolder(listing: FolderListingResult): boolean {
  return isSystemFolderName(basename(listing.path)) && ('problem' in listing || !isStreamFolder(listing));
}

/** Returns a description and remedy if a missing file exists under a name that differs only in letter case. */
export function describeMisnamedFile({ files }: FolderListing, expectedNames: readonly string[]): string | undefined {
  const missing = expectedNames.filter((name) => !files.includes(name));
  const misnamed = files.find((name) => missing.includes(name.toLowerCase()));
  return misnamed && `the file ${misnamed} must be named ${misnamed.toLowerCase()}, in lowercase. Rename it.`;
}

/** Returns whether a folder is empty. The NATS CLI leaves an empty folder for a stream that it could not back up. */
export function isEmptyFolder({ files, folders, linkedFolders }: FolderListing): boolean {
  return files.length + folders.length + linkedFolders.length === 0;
}
