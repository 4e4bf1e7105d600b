import { access } from 'node:fs/promises';
import { basename, join, relative, resolve } from 'node:path';
import { toBackupError, type BackupError } from '../../errors';
import { throwIfAborted } from '../../util/abort';
import { inParallel } from '../../util/inParallel';
import { countConfigurations, savedFolders } from './configurationFiles';
import { archivesInFlatFolder } from './flatFolder';
import {
  catalogFolderName,
  isConfigurationName,
  isPartialFolderName,
  isReadSign,
  manifestName,
  undoFolderName,
} from '../layout/layout';
import { isEmptyFolder, isStreamFolder, lookBelow, lookIfThere, type Look, type FolderLook } from '../layout/lookInto';
import { realPathOf, resolveLinks, type FolderLink } from '../layout/resolveLinks';
import { isAbandoned } from '../../disk/owner';
import { readStreamFolder } from './readStreamFolder';
import type { SetSummary } from '../manifest/summarize';
import { KnownSummaries } from './knownSummaries';

/** What a search found. `inspectSource` tells more of each but the last two. */
export type FoundBackup =
  /** `isLink` is true if the set's own folder is a symbolic link. Such a set can be read, but not deleted or renamed. */
  | { kind: 'set'; path: string; summary: SetSummary; isLink?: true }
  | { kind: 'streamFolder'; path: string }
  | { kind: 'accountFolder'; path: string; streamFolders: number }
  /** Configurations and archives side by side, as `nats backup` wrote them until 2022; those of streams by name. */
  | { kind: 'flatFolder'; path: string; archives: number; configurations: number }
  /** Configuration files that are in no set, such as those that are kept in git. The figures are by name. */
  | { kind: 'configurationFolder'; path: string; streams: number; consumers: number }
  /** Configurations as they were before changes: names of the folders in it, the newest first. */
  | { kind: 'undoFolder'; path: string; saved: string[] }
  /** A set whose manifest cannot be read, or a folder that cannot be listed. */
  | { kind: 'damaged'; path: string; problem: BackupError }
  /** A set that is being written, or that nobody writes any more and that may be removed. */
  | { kind: 'partial'; path: string; abandoned: boolean };

export interface FindOptions {
  /** Levels of folders below the first; 3 unless told: a context's folder, a set, and one more. */
  depth?: number;
  /** Called with each folder before it is listed, so that a caller who watches it from then on misses nothing. */
  visit?: (folder: string) => void;
  /** Called with each symbolic link before it is followed. Recursive file watchers do not follow links. */
  visitLink?: (link: string) => void;
  /** Of an earlier search: a manifest that is as it was is not read again. */
  summaries?: Pick<KnownSummaries, 'of'>;
  signal?: AbortSignal;
}

interface Search extends FindOptions {
  /** Links that are still to be followed, each with the number of folder levels to search below it. */
  links: (FolderLink & { depth: number })[];
}

/** A link may be a context folder or a set. Searching deeper would mix the sets of another location into this one. */
const maxDepthBelowLink = 1;
const foldersAtOnce = 16;
/** Each may be of 10,000 streams, and then has its few milliseconds in every turn of the thread. */
const manifestsAtOnce = 4;

/** Folders that are large and hold no backups. */
export const passedOver: ReadonlySet<string> = new Set(['.git', 'node_modules', catalogFolderName]);

/**
 * Looks for backups in a folder and below, without opening an archive. Every step waits for the disk off this thread,
 * so that it is never held up. A folder that does not exist holds none.
 *
 * Symbolic links are followed last. A backup that several paths lead to is reported once, preferably by a path without a link.
 *
 * @throws BackupError `cancelled`
 */
export async function* findBackups(root: string, options: FindOptions = {}): AsyncGenerator<FoundBackup, void> {
  const path = resolve(root);
  const state: Search = { ...options, links: [] };
  const reported = new Set<string>();
  async function* searchFrom(start: FolderLink, depth: number): AsyncGenerator<FoundBackup, void> {
    beforeListing(start.path, options);
    const look = await lookIfThere(start.path);
    if (look === undefined) return;
    for await (const found of search(look, await setIn(look, options), depth, state)) {
      const realPath = join(start.target, relative(start.path, found.path));
      if (reported.has(realPath)) continue;
      reported.add(realPath);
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
  return await access(join(folder, manifestName)).then(
    () => true,
    () => false,
  );
}

/** @param set what its manifest makes of the folder */
async function* search(
  look: Look,
  set: FoundBackup | undefined,
  depth: number,
  options: Search,
): AsyncGenerator<FoundBackup, void> {
  if ('problem' in look) {
    yield { kind: 'damaged', ...look };
    return;
  }
  const { path } = look;
  if (set !== undefined) yield set;
  else if (archivesInFlatFolder(look) > 0) yield flatFolder(look);
  else if (isStreamFolder(look)) yield { kind: 'streamFolder', path };
  else if (isUndoFolder(look)) yield { kind: 'undoFolder', path, saved: savedFolders(look) };
  else {
    if (look.files.some(isConfigurationName)) yield { kind: 'configurationFolder', path, ...countConfigurations(look) };
    if (depth > 0) yield* searchBelow(look, depth, options);
  }
}

function flatFolder(look: FolderLook): FoundBackup {
  const [archives, configurations] = [archivesInFlatFolder(look), countConfigurations(look).streams];
  return { kind: 'flatFolder', path: look.path, archives, configurations };
}

function isUndoFolder(look: FolderLook): boolean {
  return basename(look.path) === undoFolderName && savedFolders(look).length > 0;
}

async function* searchBelow(look: FolderLook, depth: number, options: Search): AsyncGenerator<FoundBackup, void> {
  const names = look.folders.filter((name) => !passedOver.has(name) && !isReadSign(name));
  for (const name of names.filter(isPartialFolderName)) {
    const path = join(look.path, name);
    yield { kind: 'partial', path, abandoned: await isAbandoned(path) };
  }
  const others = names.filter((name) => !isPartialFolderName(name));
  const below = await lookBelow(look.path, others, (path) => beforeListing(path, options));
  const streamFolders = below.filter(isStreamLook);
  if (await isAccountFolder(below, streamFolders)) {
    yield { kind: 'accountFolder', path: look.path, streamFolders: streamFolders.length };
    return;
  }
  for (const link of await resolveLinks(look)) {
    const name = basename(link.path);
    if (passedOver.has(name) || isPartialFolderName(name)) continue;
    options.links.push({ ...link, depth: Math.min(depth - 1, maxDepthBelowLink) });
  }
  const sets = await inParallel(below, manifestsAtOnce, (child) => setIn(child, options));
  for (const [index, child] of below.entries()) yield* search(child, sets[index], depth - 1, options);
}

/**
 * Streams' folders side by side are an account's backup if nothing else is among them, and each is named for its
 * stream, as the `nats` command line does it. Else each is a backup by itself. A few of the names tell.
 */
async function isAccountFolder(below: Look[], streamFolders: FolderLook[]): Promise<boolean> {
  const alone = below.every((child) => isStreamLook(child) || (!('problem' in child) && isEmptyFolder(child)));
  if (!alone || streamFolders.length === 0) return false;
  const named = await inParallel(streamFolders.slice(0, 8), foldersAtOnce, async ({ path }) => {
    return (await readStreamFolder(path, basename(path))).name === basename(path);
  });
  return named.every(Boolean);
}

function isStreamLook(look: Look): look is FolderLook {
  if ('problem' in look || look.hasManifest) return false;
  return isStreamFolder(look) && archivesInFlatFolder(look) === 0;
}

function beforeListing(path: string, { visit, signal }: FindOptions): void {
  throwIfAborted(signal, 'The search for backups');
  visit?.(path);
}

/** Undefined without a manifest, or with another program's. */
async function setIn(
  look: Look,
  { summaries = new KnownSummaries(), signal }: FindOptions,
): Promise<FoundBackup | undefined> {
  if ('problem' in look || !look.hasManifest) return undefined;
  throwIfAborted(signal, 'The search for backups');
  const { path } = look;
  try {
    return { kind: 'set', path, summary: await summaries.of(path) };
  } catch (error) {
    const problem = toBackupError(error);
    return problem.code === 'notABackup' ? undefined : { kind: 'damaged', path, problem };
  }
}
