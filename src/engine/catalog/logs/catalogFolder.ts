import { stat } from 'node:fs/promises';
import { catalogFolderName } from '../../backupSet/layout/layout';
import { locationOf } from '../../backupSet/location/locationOf';
import { ifExists } from '../../disk/readJson';
import { toBackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { joinPath, traitsOf } from '../../storage/address';
import { isStorageFailure, type StorageListing } from '../../storage/storage';
import { readStoredJson, storageOf } from '../../storage/storageOf';
import { stringifyJson } from '../../util/json/losslessJson';

/** Name of the catalog's folder for the markers of runs in progress. */
export const runsFolderName = 'running';

/** Returns the path of a file or folder that the catalog keeps next to the sets in `contextFolder`. */
export function catalogPath(contextFolder: string, ...names: string[]): string {
  return joinPath(contextFolder, catalogFolderName, ...names);
}

/**
 * Atomically writes a JSON file of the catalog.
 *
 * @throws BackupError An error of the storage.
 */
export async function writeCatalogFile(contextFolder: string, names: string[], content: object): Promise<void> {
  await locationOf(contextFolder).createCatalogFolder(contextFolder);
  await storageOf(contextFolder).write(catalogPath(contextFolder, ...names), `${stringifyJson(content)}\n`);
}

/**
 * Deletes a JSON file of the catalog. If the credentials cannot delete, replaces its contents with an empty object.
 *
 * @throws BackupError An error of the storage.
 */
export async function discardCatalogFile(contextFolder: string, names: string[]): Promise<void> {
  try {
    await storageOf(contextFolder).remove(catalogPath(contextFolder, ...names));
  } catch (error) {
    if (toBackupError(error).code !== 'storageDenied') throw error;
    await writeCatalogFile(contextFolder, names, {});
  }
}

/**
 * Reads a JSON file of the catalog. Returns undefined if it is missing or damaged.
 *
 * @throws BackupError See {@link ignoreUnreadable}.
 */
export async function readCatalogFile(path: string, maxBytes: number): Promise<JsonObject | undefined> {
  return await readStoredJson(path, maxBytes).catch(ignoreUnreadable);
}

/**
 * Lists a folder of the catalog. A local folder that cannot be read counts as empty.
 *
 * @throws BackupError See {@link ignoreUnreadable}.
 */
export async function listCatalogFolder(contextFolder: string, name: string): Promise<StorageListing> {
  const listing = storageOf(contextFolder).list(catalogPath(contextFolder, name));
  if (!traitsOf(contextFolder).isOnDisk) return await listing;
  return (await listing.catch(ignoreUnreadable)) ?? { files: [], folders: [], time: Date.now() };
}

/** Returns whether a local folder exists, or a prefix has objects. @throws An error of the storage. */
export async function folderExists(folder: string): Promise<boolean> {
  if (traitsOf(folder).isOnDisk) return (await ifExists(stat(folder))) !== undefined;
  const { files, folders } = await storageOf(folder).list(folder);
  return files.length + folders.length > 0;
}

/**
 * Ignores an error that concerns one file.
 *
 * @throws The error, if the store failed, the operation was canceled or this process ran out of resources. None of
 * these may make a good set or a record seem missing or damaged.
 */
export function ignoreUnreadable(error: unknown): undefined {
  const { code } = toBackupError(error);
  if (isStorageFailure(error) || code === 'outOfResources' || code === 'cancelled') throw error;
  return undefined;
}
