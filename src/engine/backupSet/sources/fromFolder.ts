import { basename, join } from 'node:path';
import { inParallel } from '../../util/inParallel';
import { readDataConfigurations } from './fromData';
import { skippedFolderNames } from '../read/findBackups';
import { mergeCollectedConfigurations, type CollectedConfigurations } from '../configuration/collectedConfigurations';
import {
  backupJsonName,
  isConfigurationFileName,
  isPartialFolderName,
  manifestName,
  undoFolderName,
} from '../layout/layout';
import { listSubfolders, type FolderListing, type FolderListingResult } from '../layout/listFolder';
import { resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import { readConfigurationFile, type ConfigurationReadResult } from '../configuration/readConfigurationFile';
import { readSetConfigurations } from './fromSet';

/** Maximum depth to search below the requested folder: a context folder, a backup set, and one more level. */
const maxDepth = 3;
const maxConcurrentReads = 16;

/**
 * Collects configurations from a folder that is not a backup set: `stream_*.json` files, stream data and archives.
 * Searches subfolders too, including backup sets, but skips symlinked folders and undo folders. In the top-level
 * folder, files with other names are included if they contain a configuration.
 *
 * @throws BackupError `fileAccess` if the top-level folder cannot be listed.
 */
export async function readFolderConfigurations(listing: FolderListing, depth = 0): Promise<CollectedConfigurations> {
  const read = await readConfigurationFiles(listing, { includesOtherJson: depth === 0 });
  const resolved = await resolveConsumerStreams(read);
  const folderConfigurations = mergeCollectedConfigurations([
    resolved,
    await readDataConfigurations(listing, resolved.found),
  ]);
  if (depth >= maxDepth) return folderConfigurations;
  const folders = listing.folders.filter(
    (name) => !skippedFolderNames.has(name) && name !== undoFolderName && !isPartialFolderName(name),
  );
  const listings = await listSubfolders(listing.path, folders);
  const subfolderConfigurations = await inParallel(listings, maxConcurrentReads, (each) =>
    readSubfolder(each, depth + 1),
  );
  return mergeCollectedConfigurations([folderConfigurations, ...subfolderConfigurations]);
}

async function readSubfolder(listing: FolderListingResult, depth: number): Promise<Partial<CollectedConfigurations>> {
  if ('problem' in listing) return { problems: [{ file: listing.path, error: listing.problem }] };
  const set = listing.hasManifest ? await readSetConfigurations(listing.path) : undefined;
  return set === undefined ? await readFolderConfigurations(listing, depth) : { ...set, sets: [listing.path] };
}

export interface ReadFilesOptions {
  /** Whether to also read JSON files that are not named like configuration files. */
  includesOtherJson: boolean;
  read?: (file: string) => Promise<ConfigurationReadResult>;
}

/**
 * Reads the configuration files in one folder. An invalid file is reported only if it is named like a configuration
 * file.
 */
export async function readConfigurationFiles(
  { path, files }: FolderListing,
  { includesOtherJson: others, read: readOne = readConfigurationFile }: ReadFilesOptions,
): Promise<ConfigurationReadResult[]> {
  const candidates = files.filter((name) => isConfigurationFileName(name) || (others && isOtherJson(name)));
  const read = await inParallel(candidates, maxConcurrentReads, (name) => readOne(join(path, name)));
  return read.filter((each) => 'parsed' in each || isConfigurationFileName(basename(each.file)));
}

function isOtherJson(name: string): boolean {
  return name.endsWith('.json') && name !== manifestName && name !== backupJsonName;
}
