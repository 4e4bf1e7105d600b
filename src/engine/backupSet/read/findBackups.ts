import { access } from 'node:fs/promises';
import { basename, relative } from 'node:path';
import { isAbandoned } from '../../disk/owner';
import { BackupError } from '../../errors';
import { joinPath, resolvePath, traitsOf } from '../../storage/address';
import { realPathOf, toFileProblem } from '../../storage/storedFiles';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import {
  catalogFolderName,
  isConfigurationFileName,
  isPartialFolderName,
  isReadLockName,
  isSetFolderName,
  manifestName,
  undoFolderName,
  unverifiedFolderName,
} from '../layout/layout';
import {
  isEmptyFolder,
  isStreamFolder,
  listFolderIfExists,
  listSubfolders,
  resolveFolderLinks,
  type FolderLink,
  type FolderListing,
  type FolderListingResult,
} from '../layout/listFolder';
import { locationOf } from '../location/locationOf';
import { readManifest } from '../manifest/manifestFile';
import { summarizeManifest, type SetSummary } from '../manifest/summarizeManifest';
import { countConfigurations, listUndoSubfolders } from './configurationFiles';
import { countFlatFolderArchives } from './flatFolder';
import { readStreamFolder } from './readNatsCliFolder';

/**
 * A result of a search for backups. `inspectSource` returns the details of a set or a stream, account or flat folder.
 */
export type FoundBackup =
  /**
   * A backup set. `isLink` is true if the set's own folder is a symbolic link. Such a set can be read, but not deleted
   * or renamed.
   */
  | { kind: 'set'; path: string; summary: SetSummary; isLink?: true }
  | { kind: 'streamFolder'; path: string }
  | { kind: 'accountFolder'; path: string; streamFolders: number }
  /**
   * Configurations and archives in one folder, as `nats backup` wrote them until 2022. The counts are of streams, by
   * file name.
   */
  | { kind: 'flatFolder'; path: string; archives: number; configurations: number }
  /** Configuration files outside a set, such as those kept in Git. The counts are based on file names. */
  | { kind: 'configurationFolder'; path: string; streams: number; consumers: number }
  /**
   * A folder of configurations that were saved before changes so that they can be undone. `saved` lists the subfolder
   * names, newest first.
   */
  | { kind: 'undoFolder'; path: string; saved: string[] }
  /** A set whose manifest cannot be read, or a folder that cannot be listed. */
  | { kind: 'damaged'; path: string; problem: BackupError }
  /** A set that is being written, or that was abandoned and may be removed. */
  | { kind: 'partial'; path: string; abandoned: boolean };

export interface FindBackupsOptions {
  /** Number of folder levels to search below the root. Default: 3 (a context's folder, a set, and one more). */
  depth?: number;
  /** Called with each local folder before it is listed, so that a caller that starts watching it misses no change. */
  visit?: (folder: string) => void;
  /** Called with each symbolic link before it is followed. Recursive file watchers do not follow links. */
  visitLink?: (link: string) => void;
  /** Returns the summary of a set, and throws like `readManifest`. Default: reads the manifest. */
  summarize?: (set: FolderListing) => Promise<SetSummary>;
  /**
   * Returns what is known about the folders in `folder` that are named like sets, by name. Those folders are not listed.
   * `empty` stands for a prefix without objects.
   */
  resolveSets?: (folder: string, names: readonly string[]) => Promise<ReadonlyMap<string, SetSummary | 'empty'>>;
  signal?: AbortSignal;
}

interface SearchState extends FindBackupsOptions {
  /** Links that are still to be followed, each with the number of folder levels to search below it. */
  links: (FolderLink & { depth: number })[];
}

/**
 * Maximum search depth below a symbolic link. A link may point to a context folder or a set. Searching deeper would mix
 * the sets of another backup location into the results.
 */
const maxDepthBelowLink = 1;
const maxConcurrentFolders = 16;
/**
 * Maximum number of manifests read concurrently. Each may list 10,000 streams and then takes a few milliseconds per
 * event loop iteration.
 */
const maxConcurrentManifests = 4;
const maxSmallManifestBytes = 256 * 1024;

/** Folders that the search skips, because they are large or hold no backups. */
export const skippedFolderNames: ReadonlySet<string> = new Set([
  '.git',
  'node_modules',
  catalogFolderName,
  unverifiedFolderName,
]);

/**
 * Searches a folder recursively for backups without opening any archive. All disk access is asynchronous. A missing
 * folder yields no results.
 *
 * Symbolic links are followed last. A backup that several paths lead to is reported once, preferably by a path without
 * a link.
 *
 * @throws BackupError `cancelled`, or an error of object storage.
 */
export async function* findBackups(root: string, options: FindBackupsOptions = {}): AsyncGenerator<FoundBackup, void> {
  const path = resolvePath(root);
  const state: SearchState = { ...options, links: [] };
  const reportedPaths = new Set<string>();
  async function* searchFrom(start: FolderLink, depth: number): AsyncGenerator<FoundBackup, void> {
    beforeListing(start.path, options);
    const listing = await listFolderIfExists(start.path, options.signal);
    if (listing === undefined) return;
    for await (const found of searchFolder(listing, await tryReadAsSet(listing, options), depth, state)) {
      const realPath = joinPath(start.target, relative(start.path, found.path));
      if (reportedPaths.has(realPath)) continue;
      reportedPaths.add(realPath);
      yield found;
    }
  }
  yield* searchFrom({ path, target: await realPathOf(path) }, options.depth ?? 3);
  const linkedSets: FolderLink[] = [];
  // The search below a link can append more links. Each has a smaller depth, so the loop ends.
  for (const link of state.links) {
    options.visitLink?.(link.path);
    if (await hasManifest(link.path)) linkedSets.push(link);
    else yield* searchFrom(link, link.depth);
  }
  for (const link of linkedSets) {
    for await (const found of searchFrom(link, 0)) yield found.kind === 'set' ? { ...found, isLink: true } : found;
  }
}

async function hasManifest(folder: string): Promise<boolean> {
  return await access(joinPath(folder, manifestName)).then(
    () => true,
    () => false,
  );
}

/**
 * Classifies a folder and searches below it.
 *
 * @param set The result of reading the folder's manifest, if it has one.
 */
async function* searchFolder(
  listing: FolderListingResult,
  set: FoundBackup | undefined,
  depth: number,
  options: SearchState,
): AsyncGenerator<FoundBackup, void> {
  if ('problem' in listing) {
    yield { kind: 'damaged', ...listing };
    return;
  }
  const { path } = listing;
  if (set !== undefined) yield set;
  else if (locationOf(listing.path).mayBeUnfinishedSet(listing)) yield* reportLostManifest(path);
  else if (countFlatFolderArchives(listing) > 0) yield describeFlatFolder(listing);
  else if (isStreamFolder(listing)) yield { kind: 'streamFolder', path };
  else if (isUndoFolder(listing)) yield { kind: 'undoFolder', path, saved: listUndoSubfolders(listing) };
  else {
    if (listing.files.some(isConfigurationFileName))
      yield { kind: 'configurationFolder', path, ...countConfigurations(listing) };
    if (depth > 0) yield* searchSubfolders(listing, depth, options);
  }
}

/** Reports a remote set without a manifest, unless it is being uploaded, copied or deleted. */
async function* reportLostManifest(path: string): AsyncGenerator<FoundBackup, void> {
  if (!(await locationOf(path).hasLostManifest(path))) return;
  const text = `${joinPath(path, manifestName)} is missing. Copy the backup set again, or use another backup.`;
  yield { kind: 'damaged', path, problem: new BackupError('archiveDamaged', text) };
}

function describeFlatFolder(listing: FolderListing): FoundBackup {
  const archives = countFlatFolderArchives(listing);
  const configurations = countConfigurations(listing).streams;
  return { kind: 'flatFolder', path: listing.path, archives, configurations };
}

function isUndoFolder(listing: FolderListing): boolean {
  return basename(listing.path) === undoFolderName && listUndoSubfolders(listing).length > 0;
}

async function* searchSubfolders(
  listing: FolderListing,
  depth: number,
  options: SearchState,
): AsyncGenerator<FoundBackup, void> {
  const names = listing.folders.filter((name) => !skippedFolderNames.has(name) && !isReadLockName(name));
  // A partial set that another tool copied into a bucket has no owner there, and is skipped.
  for (const name of traitsOf(listing.path).hasLocks ? names.filter(isPartialFolderName) : []) {
    const path = joinPath(listing.path, name);
    yield { kind: 'partial', path, abandoned: await isAbandoned(path) };
  }
  const setNames = names.filter(isSetFolderName);
  const known = setNames.length === 0 ? undefined : await options.resolveSets?.(listing.path, setNames);
  let hasSets = false;
  for (const name of setNames) {
    const summary = known?.get(name);
    if (summary === undefined || summary === 'empty') continue;
    const path = joinPath(listing.path, name);
    hasSets = true;
    beforeListing(path, options);
    yield { kind: 'set', path, summary };
  }
  const others = names.filter((name) => !isPartialFolderName(name) && known?.has(name) !== true);
  const subfolders = await listSubfolders(listing.path, others, (path) => beforeListing(path, options), options.signal);
  const streamFolders = subfolders.filter(isStreamListing);
  if (!hasSets && (await isAccountFolder(subfolders, streamFolders))) {
    yield { kind: 'accountFolder', path: listing.path, streamFolders: streamFolders.length };
    return;
  }
  for (const link of await resolveFolderLinks(listing)) {
    const name = basename(link.path);
    if (skippedFolderNames.has(name) || isPartialFolderName(name)) continue;
    options.links.push({ ...link, depth: Math.min(depth - 1, maxDepthBelowLink) });
  }
  const limit = subfolders.every(hasSmallRemoteManifest) ? maxConcurrentFolders : maxConcurrentManifests;
  const sets = await inParallel(subfolders, limit, (child) => tryReadAsSet(child, options));
  for (const [index, child] of subfolders.entries()) yield* searchFolder(child, sets[index], depth - 1, options);
}

/** Returns whether reading a folder's manifest, if any, mostly waits for the network. */
function hasSmallRemoteManifest(listing: FolderListingResult): boolean {
  return 'objects' in listing && (listing.objects.get(manifestName)?.size ?? 0) <= maxSmallManifestBytes;
}

/**
 * Returns whether sibling stream folders form an account backup: there is nothing else among them, and each is named
 * for its stream as the NATS CLI does. Otherwise each is a separate backup. Checks only the first few names.
 */
async function isAccountFolder(subfolders: FolderListingResult[], streamFolders: FolderListing[]): Promise<boolean> {
  const hasOnlyStreams = subfolders.every(
    (child) => isStreamListing(child) || (!('problem' in child) && isEmptyFolder(child)),
  );
  if (!hasOnlyStreams || streamFolders.length === 0) return false;
  const nameMatches = await inParallel(streamFolders.slice(0, 8), maxConcurrentFolders, async ({ path }) => {
    return (await readStreamFolder(path, basename(path))).name === basename(path);
  });
  return nameMatches.every(Boolean);
}

function isStreamListing(listing: FolderListingResult): listing is FolderListing {
  if ('problem' in listing || listing.hasManifest) return false;
  return isStreamFolder(listing) && countFlatFolderArchives(listing) === 0;
}

function beforeListing(path: string, { visit, signal }: FindBackupsOptions): void {
  throwIfAborted(signal, 'The search for backups');
  if (traitsOf(path).isOnDisk) visit?.(path);
}

/** Reads a folder as a set. Returns undefined if it has no manifest or another program's manifest. */
async function tryReadAsSet(
  listing: FolderListingResult,
  { summarize = readSummary, signal }: FindBackupsOptions,
): Promise<FoundBackup | undefined> {
  if ('problem' in listing || !listing.hasManifest) return undefined;
  throwIfAborted(signal, 'The search for backups');
  const { path } = listing;
  try {
    return { kind: 'set', path, summary: await summarize(listing) };
  } catch (error) {
    const problem = toFileProblem(error);
    // A concurrent prune may have deleted the manifest since the listing.
    if (!(await locationOf(path).hasSet(path))) return undefined;
    return problem.code === 'notABackup' ? undefined : { kind: 'damaged', path, problem };
  }
}

async function readSummary({ path }: FolderListing): Promise<SetSummary> {
  return summarizeManifest(await readManifest(path));
}
