import { basename } from 'node:path';
import { isSetFolderName } from '../../../backupSet/layout/layout';
import { listFolderIfExists, listOptionalFolder } from '../../../backupSet/layout/listFolder';
import { contextFolderName, unescapeName } from '../../../backupSet/layout/names';
import { CatalogReader } from '../../../catalog/catalogReader';
import { readJobs } from '../../../catalog/jobs/jobLog';
import { joinPath } from '../../../storage/address';
import { inParallel } from '../../../util/async/inParallel';
import { foldCase } from '../../../util/text/foldCase';

const maxConcurrentFolders = 4;

/**
 * Returns the names under which a location has backups, sorted. That includes a name whose sets are all unreadable or whose runs
 * have all failed, but no name with only safety backups or salvaged sets.
 *
 * @throws BackupError `cancelled`, `fileAccess`, or an error of object storage
 */
export async function listBackupNames(location: string, signal: AbortSignal): Promise<string[]> {
  const { folders = [], linkedFolders = [] } = (await listOptionalFolder(location, signal)) ?? {};
  const names = await inParallel([...folders, ...linkedFolders], maxConcurrentFolders, (folder) =>
    listNamesOfFolder(joinPath(location, folder), signal),
  );
  return [...new Set(names.flat())].sort();
}

async function listNamesOfFolder(folder: string, signal: AbortSignal): Promise<string[]> {
  const listing = await listFolderIfExists(folder, signal);
  const name = unescapeName(basename(folder));
  if (listing === undefined) return [];
  // An inaccessible folder may have backups. Every ext4 volume has one that does not.
  if ('problem' in listing) return name === undefined || name === 'lost+found' ? [] : [name];
  const sets = await new CatalogReader().readEntries(folder, undefined, signal);
  // Names share a folder if the file system ignores case.
  const own = sets.filter(({ context }) => foldCase(contextFolderName(context)) === foldCase(basename(folder)));
  const names = own.flatMap(({ context, safety }) => (safety === undefined ? context : []));
  if (name === undefined || names.includes(name)) return names;
  const readable = new Set(sets.map(({ directory }) => basename(directory)));
  const hasUnreadableSets = listing.folders.some((each) => isSetFolderName(each) && !readable.has(each));
  return hasUnreadableSets || (await readJobs(folder, name)).length > 0 ? [...names, name] : names;
}
