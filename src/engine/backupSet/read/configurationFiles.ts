import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { inParallel } from '../../util/inParallel';
import type { StreamFile } from './listStreamFiles';
import { isConfigurationFileName, isSetFolderName } from '../layout/layout';
import { listFolder, type FolderListing } from '../layout/listFolder';
import { ifExists } from '../../disk/readJson';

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
  const names = (await listFolder(folder)).files.filter(isConfigurationFileName);
  return await inParallel(names, 16, async (name) => {
    const path = join(folder, name);
    const kind = isConsumerFileName(name) ? 'consumerConfiguration' : 'streamConfiguration';
    const found = await ifExists(stat(path));
    return { path, kind, ...(found === undefined ? {} : { bytes: found.size }) } satisfies StreamFile;
  });
}

/** Returns the names of the `undo` subfolders that hold configurations from before a change, newest first. */
export function listUndoSubfolders({ folders }: Pick<FolderListing, 'folders'>): string[] {
  return folders.filter(isSetFolderName).sort(compareNewestFirst);
}

function isConsumerFileName(name: string): boolean {
  return name.includes('_consumer_');
}

/** Orders timestamped folder names newest first. Compares numerically, so that `…Z-10` is newer than `…Z-9`. */
function compareNewestFirst(a: string, b: string): number {
  return b.localeCompare(a, 'en', { numeric: true });
}
