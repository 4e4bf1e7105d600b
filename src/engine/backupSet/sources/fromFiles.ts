import { stat } from 'node:fs/promises';
import { basename, dirname, relative, sep } from 'node:path';
import { ConfigurationError } from '../../config/text/configurationError';
import { readCompressionFormat } from '../../disk/compressionFormat';
import { BackupError } from '../../errors';
import type { Advice } from '../../nextStep';
import { joinPath, parentOf, traitsOf } from '../../storage/address';
import { localOnlyError, pathExists, realPathOf } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import { isInsideFolder } from '../../util/paths';
import {
  mergeCollectedConfigurations,
  type CollectedConfigurations,
  type CollectedFiles,
} from '../configuration/configurationSource';
import type { CopyListener } from '../configuration/preferJsonFiles';
import { toConfigurationProblem, readConfigurationFile } from '../configuration/readConfigurationFile';
import { listPossibleStreamNames, resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import {
  backupJsonName,
  configFolder,
  isConfigurationFileName,
  isPartialFolderName,
  isSetFolderName,
  isSystemFolderName,
  manifestName,
  operationsFolderName,
  overwrittenFolderName,
  streamNameOfStandaloneArchive,
  undoFolderName,
} from '../layout/layout';
import {
  listFolder,
  listFolderIfExists,
  listSubfolders,
  resolveFolderLinks,
  type FolderLink,
  type FolderListing,
  type FolderListingResult,
} from '../layout/listFolder';
import { locationOf } from '../location/locationOf';
import { skippedFolderNames } from '../read/findBackups';
import { addBackupJson, readDataConfigurations } from './fromData';
import { readSetConfigurations } from './fromSet';
import { readConfigurationFiles, readIfConfiguration, type CandidateReadResult } from './readConfigurationFiles';
import { selectOwnFiles } from './selectOwnFiles';

const maxConcurrentFolders = 16;

/** Number of levels whose folders are read concurrently. Each such level multiplies the number of open files. */
const maxConcurrentDepth = 2;

interface SearchHooks {
  /** Reads one file. Default: `readIfConfiguration`. */
  readFile?: (file: string) => Promise<CandidateReadResult | undefined>;
  /** Called with the path of each subfolder before it is listed. */
  visit?: ((folder: string) => void) | undefined;
  onCopy?: CopyListener;
}

interface FolderSearch extends SearchHooks {
  /** The folder that the user chose. */
  root: string;
  /** Receives the links to folders, which are not followed. */
  links: FolderLink[];
  /** Receives the sets that can belong to a location in the root, which are not read. Absent if they are read. */
  storedSets?: FolderListing[];
}

/**
 * Collects configurations from a folder that is not a backup set: configuration files, stream data and archives.
 * Searches all subfolders too, but skips undo folders, and the backups next to a user's own files. A link that leads out of the folder is
 * not used, and is a problem if there are configurations behind it.
 *
 * @throws BackupError `fileAccess` if the top-level folder cannot be listed.
 */
export async function readFolderConfigurations(
  listing: FolderListing,
  hooks: SearchHooks = {},
): Promise<CollectedConfigurations> {
  const search: FolderSearch = { ...hooks, root: listing.path, links: [] };
  const collected = await readRoot(listing, search);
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

/** Reads the root, and the sets of its backup locations only if it has no files of its own. */
async function readRoot(listing: FolderListing, search: FolderSearch): Promise<CollectedConfigurations> {
  const storedSets: FolderListing[] = [];
  const collected = await readFolder(listing, 0, { ...search, storedSets });
  if (storedSets.length === 0) return collected;
  const paths = storedSets.map(({ path }) => path);
  const readSet = (set: FolderListing) => readSubfolder(set, maxConcurrentDepth, search);
  return (
    selectOwnFiles(listing.path, collected, paths) ??
    mergeCollectedConfigurations([collected, ...(await inParallel(storedSets, maxConcurrentFolders, readSet))])
  );
}

async function readFolder(
  listing: FolderListing,
  depth: number,
  search: FolderSearch,
): Promise<CollectedConfigurations> {
  // Editors and file servers keep old copies of files in folders such as `.history` and `#recycle`.
  const isHidden = relative(search.root, listing.path).split(sep).some(isSystemFolderName);
  const files = isHidden ? listing.files.filter(isConfigurationFileName) : listing.files;
  const warnings: Advice[] = [];
  const warn = (warning: Advice) => warnings.push(warning);
  const resolved = await resolveConsumerStreams(
    await readConfigurationFiles({ path: listing.path, files }, search.readFile, warn, search.onCopy),
  );
  const data = await readDataConfigurations(listing, resolved.found);
  search.links.push(...(await resolveFolderLinks(listing)).filter(({ path }) => shouldSearch(basename(path))));
  const listings = await listSubfolders(listing.path, listing.folders.filter(shouldSearch), search.visit);
  const below = await inParallel(listings, depth < maxConcurrentDepth ? maxConcurrentFolders : 1, (each) =>
    readSubfolder(each, depth + 1, search),
  );
  return mergeCollectedConfigurations([resolved, { warnings }, data, ...below]);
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
  const isNamedLikeSet = isSetFolderName(basename(listing.path));
  if (isNamedLikeSet && basename(parentOf(listing.path)) === overwrittenFolderName) return {};
  // A location has a folder for each context, and that folder has the sets.
  if (search.storedSets && depth >= 2 && listing.hasManifest && isNamedLikeSet) {
    search.storedSets.push(listing);
    return {};
  }
  const set = listing.hasManifest ? await readSetConfigurations(listing.path) : undefined;
  return set === undefined ? await readFolder(listing, depth, search) : { ...set, sets: [listing.path] };
}

function shouldSearch(name: string): boolean {
  const isOwnFolder = name === undoFolderName || name === operationsFolderName || isPartialFolderName(name);
  return !isOwnFolder && !skippedFolderNames.has(name);
}

/** Limits the search around a single file, whose folder can be a home folder. */
const maxSurroundingFolders = 200;

/** Reads a single file, which is either a configuration or an archive. */
export async function readFileConfigurations(path: string): Promise<CollectedConfigurations> {
  const collected: CollectedConfigurations = { found: [], problems: [], archives: [] };
  if (basename(path) === backupJsonName) {
    await addBackupJson(dirname(path), collected);
    return collected;
  }
  if (!traitsOf(path).isOnDisk) {
    if (!path.endsWith('.json')) throw localOnlyError(path);
    return { ...collected, ...(await readTextFile(path)) };
  }
  try {
    if ((await readCompressionFormat(path)) === undefined) return { ...collected, ...(await readTextFile(path)) };
    const stream = streamNameOfStandaloneArchive(basename(path)) ?? basename(path);
    const { size: bytes } = await stat(path);
    return { ...collected, archives: [{ path, bytes, stream, configurationKnown: false }] };
  } catch (error) {
    return { ...collected, problems: [toConfigurationProblem(path, error)] };
  }
}

/** Reads a configuration file. For a consumer, the stream is taken from the stream file in the same folder. */
async function readTextFile(path: string): Promise<CollectedFiles> {
  const enclosingSet = await findSetOfConfigurationFile(path);
  const candidates = listPossibleStreamNames(path).map((prefix) => joinPath(dirname(path), `${prefix}.json`));
  const existing = await Promise.all(candidates.map(async (file) => ((await pathExists(file)) ? [file] : [])));
  const [read, ...others] = await Promise.all(
    [path, ...existing.flat()].map((file) => readConfigurationFile(file, enclosingSet)),
  );
  // A renamed stream file can be found only by its contents.
  const shouldSearch = candidates.length > 0 && others.length === 0 && enclosingSet === undefined;
  const siblings = shouldSearch ? await readConfigurationFiles(await listFolder(dirname(path))) : others;
  return await resolveConsumerStreams(read === undefined ? [] : [read], siblings);
}

/**
 * Reads the configuration files next to a file. If they define a stream, subfolders are read too, because they can show
 * that it is not the only one. An incomplete search is reported as a problem.
 */
export async function readSurroundingFiles(path: string): Promise<CollectedFiles> {
  const enclosingSet = await findSetOfConfigurationFile(path);
  const listing = await listFolder(dirname(path));
  const siblings = await resolveConsumerStreams(
    await readConfigurationFiles(listing, (file) => readIfConfiguration(file, enclosingSet)),
  );
  if (enclosingSet !== undefined || !siblings.found.some(({ kind }) => kind === 'stream')) return siblings;
  const limitError = new BackupError('notABackup', `${listing.path} has too many subfolders to search.`);
  let visited = 0;
  const visit = () => {
    if (++visited > maxSurroundingFolders) throw limitError;
  };
  return await readFolderConfigurations(listing, { visit }).catch((error: unknown) => {
    if (error !== limitError) throw error;
    return { ...siblings, problems: [...siblings.problems, { file: path, error: limitError }] };
  });
}

/** Returns the backup set whose `config` folder contains the file. Symlinks must not point outside that set. */
async function findSetOfConfigurationFile(path: string): Promise<string | undefined> {
  const folder = dirname(path);
  if (basename(folder) !== configFolder) return undefined;
  const isSet = await pathExists(joinPath(parentOf(folder), manifestName));
  return isSet ? parentOf(folder) : undefined;
}
