import { joinPath } from '../../storage/address';
import { inParallel } from '../../util/async/inParallel';
import { compareNewestFirst, isConfigurationFileName, isSetFolderName } from '../layout/layout';
import { listFolder, readListedSize, type FolderListing } from '../layout/listFolder';
import type { StreamFile } from './listStreamFiles';

/** Counts the stream and consumer configuration files in a folder, by file name. */
export function countConfigurations({ files }: Pick<FolderListing, 'files'>): { streams: number; consumers: number } {
  const configurationNames = files.filter(isConfigurationFileName);
  const consumers = configurationNames.filter(isConsumerFileName).length;
  return { streams: configurationNames.length - consumers, consumers };
}

/**
 * Lists the configuration files of a folder by name, with each stream before its consumers.
 *
 * @throws BackupError `fileAccess` if the folder cannot be listed.
 */
export async function listConfigurationFiles(folder: string): Promise<StreamFile[]> {
  const listing = await listFolder(folder);
  const names = listing.files.filter(isConfigurationFileName);
  return await inParallel(names, 16, async (name) => {
    const path = joinPath(folder, name);
    const kind = isConsumerFileName(name) ? 'consumerConfiguration' : 'streamConfiguration';
    const bytes = await readListedSize(listing, name);
    return { path, kind, ...(bytes === undefined ? {} : { bytes }) } satisfies StreamFile;
  });
}

/** Returns the names of the `undo` subfolders that hold configurations from before a change, newest first. */
export function listUndoSubfolders({ folders }: Pick<FolderListing, 'folders'>): string[] {
  return folders.filter(isSetFolderName).sort(compareNewestFirst);
}

function isConsumerFileName(name: string): boolean {
  return name.includes('_consumer_');
}
