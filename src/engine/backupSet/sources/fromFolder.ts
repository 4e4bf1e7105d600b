import { basename, relative, sep } from 'node:path';
import { ConfigurationError } from '../../config/text/configurationError';
import { realPathOf } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/pacing';
import { isInsideFolder } from '../../util/paths';
import { locationOf } from '../location/locationOf';
import { readDataConfigurations } from './fromData';
import { skippedFolderNames } from '../read/findBackups';
import { mergeCollectedConfigurations, type CollectedConfigurations } from '../configuration/configurationSource';
import {
  isConfigurationFileName,
  isPartialFolderName,
  isSystemFolderName,
  operationsFolderName,
  undoFolderName,
} from '../layout/layout';
import {
  listFolderIfExists,
  listSubfolders,
  resolveFolderLinks,
  type FolderLink,
  type FolderListing,
  type FolderListingResult,
} from '../layout/listFolder';
import { resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import { readSetConfigurations } from './fromSet';
import { readConfigurationFiles, type CandidateReadResult } from './readConfigurationFiles';

const maxConcurrentFolders = 16;

/** Number of levels whose folders are read concurrently. Each such level multiplies the number of open files. */
const maxConcurrentDepth = 2;

interface SearchHooks {
  /** Reads one file. Default: `readIfConfiguration`. */
  readFile?: (file: string) => Promise<CandidateReadResult | undefined>;
  /** Called with the path of each subfolder before it is listed. */
  visit?: ((folder: string) => void) | undefined;
}

interface FolderSearch extends SearchHooks {
  /** The folder that the user chose. */
  root: string;
  /** Receives the links to folders, which are not followed. */
  links: FolderLink[];
}

/**
 * Collects configurations from a folder that is not a backup set: configuration files, stream data and archives.
 * Searches all subfolders too, including backup sets, but skips undo folders. A link that leads out of the folder is
 * not used, and is a problem if there are configurations behind it.
 *
 * @throws BackupError `fileAccess` if the top-level folder cannot be listed.
 */
export async function readFolderConfigurations(
  listing: FolderListing,
  hooks: SearchHooks = {},
): Promise<CollectedConfigurations> {
  const search: FolderSearch = { ...hooks, root: listing.path, links: [] };
  const collected = await readFolder(listing, 0, search);
  const searched = [await realPathOf(listing.path)];
  // The search behind a link can append more links. No folder is searched twice, so the loop ends.
  for (const { path, target } of search.links) {
    if (searched.some((folder) => isInsideFolder(folder, target))) continue;
    searched.push(target);
    const linked = await listFolderIfExists(path);
    const { found = [], problems = [], archives = [] } = linked ? await readSubfolder(linked, 1, search) : {};
    if (found.length + problems.length + archives.length === 0) continue;
    const text =
      `is a link to ${target}, whose configurations were not read. ` +
      `Replace the link with a copy of that folder, or select that folder.`;
    collected.problems.push({ file: path, error: new ConfigurationError('notABackup', path, text) });
  }
  return collected;
}

async function readFolder(
  listing: FolderListing,
  depth: number,
  search: FolderSearch,
): Promise<CollectedConfigurations> {
  // Editors and file servers keep old copies of files in folders such as `.history` and `#recycle`.
  const isHidden = relative(search.root, listing.path).split(sep).some(isSystemFolderName);
  const files = isHidden ? listing.files.filter(isConfigurationFileName) : listing.files;
  const resolved = await resolveConsumerStreams(
    await readConfigurationFiles({ path: listing.path, files }, search.readFile),
  );
  const data = await readDataConfigurations(listing, resolved.found);
  search.links.push(...(await resolveFolderLinks(listing)).filter(({ path }) => shouldSearch(basename(path))));
  const listings = await listSubfolders(listing.path, listing.folders.filter(shouldSearch), search.visit);
  const below = await inParallel(listings, depth < maxConcurrentDepth ? maxConcurrentFolders : 1, (each) =>
    readSubfolder(each, depth + 1, search),
  );
  return mergeCollectedConfigurations([resolved, data, ...below]);
}

async function readSubfolder(
  listing: FolderListingResult,
  depth: number,
  search: FolderSearch,
): Promise<Partial<CollectedConfigurations>> {
  if ('problem' in listing) {
    return isSystemFolderName(basename(listing.path))
      ? {}
      : { problems: [{ file: listing.path, error: listing.problem }] };
  }
  if (locationOf(listing.path).mayBeUnfinishedSet(listing) && !listing.hasManifest) return {};
  const set = listing.hasManifest ? await readSetConfigurations(listing.path) : undefined;
  return set === undefined ? await readFolder(listing, depth, search) : { ...set, sets: [listing.path] };
}

function shouldSearch(name: string): boolean {
  const isOwnFolder = name === undoFolderName || name === operationsFolderName || isPartialFolderName(name);
  return !isOwnFolder && !skippedFolderNames.has(name);
}
