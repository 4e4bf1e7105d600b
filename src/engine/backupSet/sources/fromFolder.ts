import { basename, join } from 'node:path';
import { inParallel } from '../../util/inParallel';
import { dataConfigurations } from './fromData';
import { passedOver } from '../read/findBackups';
import { gatheredOf, type Gathered } from '../configuration/gathered';
import {
  backupJsonName,
  isConfigurationName,
  isPartialFolderName,
  manifestName,
  undoFolderName,
} from '../layout/layout';
import { lookBelow, type FolderLook, type Look } from '../layout/lookInto';
import { nameConsumers } from '../configuration/nameConsumers';
import { readConfigurationFile, type ReadConfiguration } from '../configuration/readFile';
import { setConfigurations } from './fromSet';

/** Maximum depth to search below the requested folder: a context folder, a backup set, and one more level. */
const maxDepth = 3;
const filesAtOnce = 16;

/**
 * Collects configurations from a folder that is not a backup set: `stream_*.json` files, stream data and archives.
 * Searches subfolders too, including backup sets, but skips symlinked folders and undo folders. In the top-level
 * folder, files with other names are included if they contain a configuration.
 *
 * @throws BackupError `fileAccess` if the top-level folder cannot be listed.
 */
export async function folderConfigurations(look: FolderLook, depth = 0): Promise<Gathered> {
  const read = await readFiles(look, { others: depth === 0 });
  const named = await nameConsumers(read);
  const own = gatheredOf([named, await dataConfigurations(look, named.found)]);
  if (depth >= maxDepth) return own;
  const folders = look.folders.filter(
    (name) => !passedOver.has(name) && name !== undoFolderName && !isPartialFolderName(name),
  );
  const looks = await lookBelow(look.path, folders);
  const below = await inParallel(looks, filesAtOnce, (each) => folderBelow(each, depth + 1));
  return gatheredOf([own, ...below]);
}

async function folderBelow(look: Look, depth: number): Promise<Partial<Gathered>> {
  if ('problem' in look) return { problems: [{ file: look.path, error: look.problem }] };
  const set = look.hasManifest ? await setConfigurations(look.path) : undefined;
  return set === undefined ? await folderConfigurations(look, depth) : { ...set, sets: [look.path] };
}

export interface ReadFilesOptions {
  /** Whether to also read JSON files that are not named like configuration files. */
  others: boolean;
  read?: (file: string) => Promise<ReadConfiguration>;
}

/**
 * Reads the configuration files in one folder. An invalid file is reported only if it is named like a configuration
 * file.
 */
export async function readFiles(
  { path, files }: FolderLook,
  { others, read: readOne = readConfigurationFile }: ReadFilesOptions,
): Promise<ReadConfiguration[]> {
  const wanted = files.filter((name) => isConfigurationName(name) || (others && isOtherJson(name)));
  const read = await inParallel(wanted, filesAtOnce, (name) => readOne(join(path, name)));
  return read.filter((each) => 'parsed' in each || isConfigurationName(basename(each.file)));
}

function isOtherJson(name: string): boolean {
  return name.endsWith('.json') && name !== manifestName && name !== backupJsonName;
}
