import { contextFolderName } from '../backupSet/layout/names';
import { readManifest } from '../backupSet/manifest/manifestFile';
import { listContextSets } from '../backupSet/read/listContextSets';
import { toBackupError } from '../errors';
import { joinPath } from '../storage/address';
import type { Catalog } from './catalog';
import { folderExists, ignoreUnreadable } from './catalogFolder';
import { CatalogReader, type CatalogOptions } from './catalogReader';

const maxAttempts = 5;

/** A folder that is named like a set, but whose manifest is missing or cannot be read. */
export interface UnreadableSet {
  directory: string;
  problem: string;
  /** Set if the manifest exceeds a limit, which does not mean that the set is damaged. */
  exceedsLimit?: true;
}

/** The backups of one context in one location. */
export interface ContextBackups {
  contextFolder: string;
  catalog: Catalog;
  /** Sets that the catalog omits, newest first. */
  unreadableSets: UnreadableSet[];
}

/**
 * Reads a context's catalog, and finds the sets that it omits because they are unreadable.
 *
 * @param reader A reader whose cached manifests are reused.
 * @throws BackupError `cancelled`, `fileAccess`, `storageDenied`, `storageUnavailable`
 */
export async function readLocation(
  location: string,
  context: string,
  options: CatalogOptions,
  reader = new CatalogReader(),
): Promise<ContextBackups> {
  const contextFolder = joinPath(location, contextFolderName(context));
  let directories = await listContextSets(location, context);
  for (let attempt = 1; ; attempt++) {
    const catalog = await reader.read([contextFolder], context, options);
    const unreadableSets = await findUnreadableSets(directories, catalog);
    // A set that a concurrent prune deletes while it is being read looks damaged, so read again.
    const remaining = new Set(await listContextSets(location, context));
    if (attempt === maxAttempts || directories.every((directory) => remaining.has(directory)))
      return { contextFolder, catalog, unreadableSets };
    directories = [...remaining];
  }
}

async function findUnreadableSets(directories: readonly string[], catalog: Catalog): Promise<UnreadableSet[]> {
  const known = new Set(catalog.input.sets.map(({ directory }) => directory));
  const unreadableSets: UnreadableSet[] = [];
  for (const directory of directories.filter((each) => !known.has(each))) {
    const error = await readManifest(directory).then(() => undefined, toBackupError);
    if (error === undefined) continue;
    ignoreUnreadable(error);
    if (await folderExists(directory))
      unreadableSets.push({
        directory,
        problem: error.message,
        ...(error.code === 'limitExceeded' && { exceedsLimit: true }),
      });
  }
  return unreadableSets;
}
