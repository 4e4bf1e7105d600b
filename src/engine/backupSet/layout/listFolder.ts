import { basename, join, sep } from 'node:path';
import { systemErrorCodeOf } from '../../disk/fileError';
import { resolveLinks } from '../../disk/resolveLinks';
import { toBackupError, type BackupError } from '../../errors';
import { joinPath } from '../../storage/address';
import { listFolderEntries, type FolderEntries } from '../../storage/listFolderEntries';
import { isStorageFailure } from '../../storage/storage';
import { pathExists, readStoredSize, realPathOf } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import { findExistingNameProblem } from '../../util/existingName';
import {
  archiveFileNames,
  backupJsonName,
  configFolder,
  dataFolder,
  isConfigurationFileName,
  isIncrementFileName,
  isPartialFolderName,
  isSetFolderName,
  isSystemFolderName,
  manifestName,
  streamNameOfStandaloneArchive,
  withoutDecryptedCopies,
} from './layout';

/** The entries of a folder, sorted and classified by name without reading any file. */
export interface FolderListing extends FolderEntries {
  path: string;
  hasManifest: boolean;
  hasBackupJson: boolean;
  /** Names of a stream folder's archives, without decrypted copies. A V2 archive may be named `stream.tar.s2`. */
  archives: string[];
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
  try {
    return await listFolder(path, signal);
  } catch (error) {
    const problem = toBackupError(error);
    if (isStorageFailure(problem) || ['cancelled', 'invalidOption'].includes(problem.code)) throw problem;
    return systemErrorCodeOf(problem.cause) === 'ENOENT' ? undefined : { path, problem };
  }
}

/**
 * Lists a folder.
 *
 * @throws BackupError `fileAccess`, or an error of object storage.
 */
export async function listFolder(path: string, signal?: AbortSignal): Promise<FolderListing> {
  const entries = await listFolderEntries(path, signal);
  const { files, folders, linkedFolders } = entries;
  for (const names of [files, folders, linkedFolders]) names.sort();
  const listing = {
    ...entries,
    path,
    hasManifest: files.includes(manifestName),
    hasBackupJson: files.includes(backupJsonName),
    archives: withoutDecryptedCopies(archiveFileNames.filter((name) => files.includes(name))),
  };
  return listing.hasManifest && (await hasForeignLayout(listing, signal))
    ? { ...listing, hasManifest: false }
    : listing;
}

/** Returns whether a folder has a `manifest.json`, unless its layout shows that the file is another program's. */
export async function hasSetManifest(path: string): Promise<boolean> {
  if (!(await pathExists(joinPath(path, manifestName)))) return false;
  const listing = isSetFolderName(basename(path)) ? undefined : await listFolderIfExists(path);
  return listing === undefined || 'problem' in listing || !(await hasForeignLayout(listing));
}

/**
 * Returns whether a folder has archives or subfolders, but neither the name nor any subfolder of a set. Its
 * `manifest.json` then belongs to another program, and must not count as a damaged manifest.
 */
async function hasForeignLayout(listing: FolderListing, signal?: AbortSignal): Promise<boolean> {
  const name = basename(listing.path);
  const folders = [...listing.folders, ...listing.linkedFolders].filter((folder) => !isSystemFolderName(folder));
  const setFolders = folders.filter((folder) => folder === dataFolder || folder === configFolder);
  const hasOtherContent =
    folders.length > setFolders.length || isStreamFolder(listing) || listing.files.some(streamNameOfStandaloneArchive);
  if (!hasOtherContent || isSetFolderName(name) || isPartialFolderName(name)) return false;
  return !(await listSubfolders(listing.path, setFolders, undefined, signal)).some(mayBelongToSet);
}

/** Distinguishes a set's `data` or `config` folder, even a damaged one, from a stream or other files under that name. */
function mayBelongToSet(listing: FolderListingResult): boolean {
  if ('problem' in listing || isEmptyFolder(listing) || listing.files.some(isConfigurationFileName)) return true;
  return basename(listing.path) === dataFolder && !isStreamFolder(listing);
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
export async function listOptionalFolder(path: string, signal?: AbortSignal): Promise<FolderListing | undefined> {
  const listing = await listFolderIfExists(path, signal);
  if (listing === undefined || !('problem' in listing)) return listing;
  if (await pathExists(path)) throw listing.problem;
  return undefined;
}

/** Returns the size of a file in a listed folder, or undefined if it does not exist. */
export async function readListedSize({ path, objects }: FolderListing, name: string): Promise<number | undefined> {
  return objects === undefined ? await readStoredSize(joinPath(path, name)) : objects.get(name)?.size;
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

/**
 * Returns whether other software added a folder that is not a stream's: one such as `@eaDir`, or an empty one with a name
 * that no stream can have, such as `New folder`.
 */
export function isSystemFolder(listing: FolderListingResult): boolean {
  const name = basename(listing.path);
  if ('problem' in listing) return isSystemFolderName(name);
  if (isEmptyFolder(listing) && findExistingNameProblem(name) !== undefined) return true;
  return isSystemFolderName(name) && !isStreamFolder(listing);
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

/** A symbolic link to a folder. Both paths are absolute. */
export interface FolderLink {
  path: string;
  target: string;
}

/**
 * Resolves the targets of a folder's symbolic links to folders. Omits dangling links, and links to the folder itself or
 * to one of its parents.
 */
export async function resolveFolderLinks({ path: folder, linkedFolders }: FolderListing): Promise<FolderLink[]> {
  if (linkedFolders.length === 0) return [];
  const parent = await realPathOf(folder);
  const links: FolderLink[] = [];
  for (const name of linkedFolders) {
    const path = join(folder, name);
    const target = await resolveLinks(path).catch(() => undefined);
    if (target !== undefined && !join(parent, sep).startsWith(join(target, sep))) links.push({ path, target });
  }
  return links;
}
