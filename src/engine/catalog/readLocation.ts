import { contextFolderIn } from '../backupSet/layout/names';
import { locationOf } from '../backupSet/location/locationOf';
import { readManifest } from '../backupSet/manifest/manifestFile';
import { listContextSets } from '../backupSet/read/listContextSets';
import { toBackupError } from '../errors';
import type { Catalog } from './catalog';
import { CatalogReader, type CatalogOptions } from './catalogReader';
import { folderExists, ignoreUnreadable } from './logs/catalogFolder';
import type { CatalogSet } from './restorePoint';
import { mapSets } from './setCache';
import { describeThawing } from './setHealth';

/** A folder that is named like a set, but whose manifest is missing or cannot be read. */
export interface UnreadableSet {
  directory: string;
  problem: string;
  /** Set if the manifest exceeds a limit, which does not mean that the set is damaged. */
  exceedsLimit?: true;
  /** Set if the manifest is in an archive storage class, which does not mean that the set is damaged. */
  isArchived?: true;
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
  const contextFolder = contextFolderIn(location, context);
  const catalog = await reader.read([contextFolder], context, options);
  const known = new Set(catalog.input.sets.map(({ directory }) => directory));
  const others = await listContextSets(location, context, known);
  const unreadableSets = await mapSets(contextFolder, others, options.signal, describeIfUnreadable);
  return { contextFolder, catalog, unreadableSets: unreadableSets.flat() };
}

/** Returns whether a location has no set that is merely archived, or that is readable and not damaged in every stream. */
export function hasNoSoundSet({ catalog, unreadableSets }: ContextBackups): boolean {
  const isDamaged = ({ points }: CatalogSet) => points.length > 0 && points.every((point) => catalog.isDamaged(point));
  return catalog.input.sets.every(isDamaged) && !unreadableSets.some(({ isArchived }) => isArchived);
}

async function describeIfUnreadable(directory: string): Promise<UnreadableSet[]> {
  const error = await readManifest(directory).then(() => undefined, toBackupError);
  if (error === undefined) return [];
  ignoreUnreadable(error);
  if (error.code === 'archived')
    return [{ directory, problem: `${directory} is archived. ${describeThawing(directory)}`, isArchived: true }];
  // A concurrent prune may have deleted the set since it was listed.
  const location = locationOf(directory);
  const isDamaged =
    (await location.hasSet(directory)) ||
    ((await location.hasLostManifest(directory)) && (await folderExists(directory)));
  return isDamaged
    ? [{ directory, problem: error.message, ...(error.code === 'limitExceeded' && { exceedsLimit: true }) }]
    : [];
}
