import { basename, dirname } from 'node:path';
import { BackupError } from '../../errors';
import { asOfTimeOf, joinPath, parentOf, traitsOf } from '../../storage/address';
import { assertNotBrokenLink, realPathOf, toFileProblem } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import { joinNames } from '../../util/text/format';
import { quoteInSentence } from '../../util/text/shellCommand';
import { isCommandLine } from '../../util/userTerms';
import { compareNewestFirst, formatSetFolderName, isSetFolderName } from '../layout/layout';
import { listFolderIfExists, listSubfolders, resolveFolderLinks, type FolderListing } from '../layout/listFolder';
import { contextFolderIn } from '../layout/names';
import { locationOf } from '../location/locationOf';
import { readManifest } from '../manifest/manifestFile';

const maxConcurrentRequests = 16;

/**
 * Returns the absolute paths of a context's timestamp-named sets, newest first. The sets are not opened, so damaged
 * ones are included. Sets dated in the future are omitted, because they would always be the newest. A linked set is
 * included unless it is an alias of another set. A remote set is omitted while it is being uploaded or deleted.
 *
 * @param except Sets to omit.
 * @throws BackupError `fileAccess`
 */
export async function listContextSets(
  backupFolder: string,
  context: string,
  except?: ReadonlySet<string>,
): Promise<string[]> {
  return await keepExistingSets(
    (await listSetFolders(backupFolder, context)).filter((set) => except?.has(set) !== true),
  );
}

async function listSetFolders(backupFolder: string, context: string): Promise<string[]> {
  const listing = await listFolderIfExists(contextFolderIn(backupFolder, context));
  if (listing === undefined) return [];
  if ('problem' in listing) throw listing.problem;
  const now = formatSetFolderName(new Date());
  return (await findSetNames(listing))
    .filter((name) => name.slice(0, now.length) <= now)
    .sort(compareNewestFirst)
    .map((name) => joinPath(listing.path, name));
}

/** Omits the remote prefixes that have no manifest, unless they have lost it. */
async function keepExistingSets(folders: readonly string[]): Promise<string[]> {
  const [first] = folders;
  if (first === undefined) return [];
  const location = locationOf(first);
  const surveyed = await location.surveySets(
    dirname(first),
    folders.map((set) => basename(set)),
    {},
  );
  const exists = await inParallel(folders, maxConcurrentRequests, async (set) => {
    const presence = surveyed.get(basename(set));
    if (presence !== undefined && presence !== 'noManifest') return presence !== 'empty';
    return (await location.hasSet(set)) || (await location.hasLostManifest(set));
  });
  return folders.filter((_, index) => exists[index]);
}

/** Returns the newest of the sets of one second. Without locks, their suffixes are random, so the manifests decide. */
async function pickNewest(sets: readonly string[]): Promise<string | undefined> {
  if (sets.length <= 1 || sets.some((set) => traitsOf(set).hasLocks)) return sets[0];
  const times = await inParallel(sets, maxConcurrentRequests, async (set) => {
    const manifest = await readManifest(set).catch((error: unknown) => void toFileProblem(error));
    return manifest === undefined ? Infinity : Date.parse(manifest.started);
  });
  return sets[times.indexOf(Math.max(...times))];
}

async function findSetNames(listing: FolderListing): Promise<string[]> {
  const folder = await realPathOf(listing.path);
  const names = new Map(listing.folders.filter(isSetFolderName).map((name) => [joinPath(folder, name), name]));
  for (const { path, target } of await resolveFolderLinks(listing)) {
    if (isSetFolderName(basename(path)) && !names.has(target)) names.set(target, basename(path));
  }
  return [...names.values()];
}

/**
 * Returns the newest set from {@link listContextSets}.
 *
 * @throws BackupError `notABackup`, `fileAccess`
 */
export async function findNewestSet(backupFolder: string, context: string): Promise<string> {
  const secondOf = (set: string) => basename(set).replace(/Z-\d+$/, 'Z');
  for (const folders of Map.groupBy(await listSetFolders(backupFolder, context), secondOf).values()) {
    const newest = await pickNewest(await keepExistingSets(folders));
    if (newest !== undefined) return newest;
  }
  const contextFolder = contextFolderIn(backupFolder, context);
  await assertNotBrokenLink(contextFolder);
  // A listing shows a broken link as a file.
  for (const name of (await listIfReadable(contextFolder))?.files.filter(isSetFolderName) ?? [])
    await assertNotBrokenLink(joinPath(contextFolder, name));
  const remedy = await suggestOtherLocation(backupFolder, basename(contextFolder));
  throw new BackupError(
    'notABackup',
    `${backupFolder} has no backup set for context "${context}". ${remedy}${suggestAsOf(backupFolder)}`,
  );
}

async function suggestOtherLocation(backupFolder: string, ownFolder: string): Promise<string> {
  const folders = (await listIfReadable(backupFolder))?.folders ?? [];
  if (folders.some(isSetFolderName))
    return `It is the folder of a context. Use --directory ${quoteInSentence(parentOf(backupFolder)) ?? '<PARENT>'} --context ${quoteInSentence(basename(backupFolder)) ?? '<CONTEXT>'}.`;
  const contexts = (await listSubfolders(backupFolder, folders.slice(0, 100)))
    .filter((child) => 'folders' in child && child.folders.some(isSetFolderName))
    .map(({ path }) => basename(path))
    .filter((name) => traitsOf(backupFolder).isOnDisk || name !== ownFolder);
  if (contexts.length === 0) return 'Create a backup, or specify the source.';
  return `It has sets for ${joinNames(contexts)}. Choose the context with --context, or specify the source.`;
}

async function listIfReadable(folder: string): Promise<FolderListing | undefined> {
  const listing = await listFolderIfExists(folder);
  return listing === undefined || 'problem' in listing ? undefined : listing;
}

/** Returns the advice for a location without backups, with a leading space, or nothing if it does not apply. */
export function suggestAsOf(location: string): string {
  if (traitsOf(location).isOnDisk) return '';
  return asOfTimeOf(location) === undefined
    ? ` If the backups were deleted or overwritten in a versioned bucket, read the earlier versions with ${isCommandLine() ? '--as-of <time>' : 'Show Location as of a Time'}.`
    : ' Choose a time after a backup had finished, and before the backups were deleted.';
}
