import { stat } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { ConfigurationError } from '../../config/text/configurationError';
import { toPackedFileError, toPackedFilePaths, type UnpackedCopy } from '../../disk/packed/unpackedCopy';
import type { SkippedEntry } from '../../disk/packed/unpackTar';
import type { CopyHolder } from '../../disk/temporary/copyHolder';
import { BackupError } from '../../errors';
import { stepsFieldOf } from '../../nextStep';
import { isWithin, parentOf } from '../../storage/address';
import { isInsideFolder } from '../../util/paths';
import { formatFirstNames } from '../../util/text/format';
import type { CollectedConfigurations, ConfigurationSource } from '../configuration/configurationSource';
import { deduplicateConfigurations, isStandaloneFile } from '../configuration/deduplicateConfigurations';
import { inferConsumerStreams, type StreamHints } from '../configuration/inferConsumerStreams';
import { preferJsonFiles } from '../configuration/preferJsonFiles';
import { configFolder, dataFolder, isSystemFolderName, manifestName } from '../layout/layout';
import { hasSetManifest, isEmptyFolder, isStreamFolder, listFolder, type FolderListing } from '../layout/listFolder';
import { locationOf } from '../location/locationOf';
import { awaitSource, classifySource, type ClassifiedSource } from '../read/classifySource';
import { skippedFolderNames } from '../read/findBackups';
import { readFileConfigurations, readFolderConfigurations, readSurroundingFiles } from './fromFiles';
import { readSetConfigurations, type SetConfigurations, type SetPart } from './fromSet';

export interface SourceHints extends StreamHints {
  /** Whether a folder without configurations is a valid source. One with a skipped template never is. */
  mayBeEmpty?: boolean;
  /** The streams that the caller needs. The files of a set's other streams are not read. Default: all streams. */
  neededStreams?: readonly string[] | undefined;
}

/**
 * Reads the configurations at a path. The path can be a backup set or part of one, a folder of `stream_*.json` files
 * (from this extension or the legacy `nats backup`), a stream folder, an account folder from the NATS CLI, a folder
 * that contains several of these but at most one set, a single file, or a tar file of a backup folder.
 * Errors in individual files are reported in
 * `problems` and do not affect other files. Archives are not opened; those that may contain more configurations are
 * listed in `archives`.
 *
 * @throws BackupError `notABackup` if the path contains no configuration; `fileAccess`
 */
export async function readConfigurations(
  source: string,
  signal?: AbortSignal,
  copies?: CopyHolder,
  hints: SourceHints = {},
): Promise<ConfigurationSource> {
  const classified = classifySource(source, { noun: 'configuration', signal, copies });
  const reading = classified.then((each) => readClassifiedConfigurations(each, hints, signal));
  return await awaitSource(source, reading, signal, 'configuration');
}

async function readClassifiedConfigurations(
  source: ClassifiedSource,
  hints: SourceHints,
  signal: AbortSignal | undefined,
): Promise<ConfigurationSource> {
  const { path } = source;
  if (source.kind === 'packed') return await readPackedConfigurations(source.copy, hints);
  if (source.kind === 'file') return await readFileSource(path, hints);
  const set = await readEnclosingSet(path, signal, hints);
  if (set !== undefined) return set;
  if (!locationOf(path).mayBeUnfinishedSet(source.listing)) return await readFolderSource(source.listing, hints);
  const text = `${path} is not a complete backup set: it has no ${manifestName}. Choose another backup, or its ${configFolder} folder.`;
  throw new BackupError('notABackup', text);
}

async function readFileSource(path: string, hints: StreamHints): Promise<ConfigurationSource> {
  const { defaultStream } = hints;
  const consumerStreams = { ...(defaultStream !== undefined && { [path]: defaultStream }), ...hints.consumerStreams };
  const readSurroundings = createRootReader(path, hints) ?? (() => readSurroundingFiles(path));
  const collected = await readFileConfigurations(path);
  return await buildSource(
    'file',
    path,
    await inferConsumerStreams(collected, { ...hints, consumerStreams }, readSurroundings),
  );
}

/** Returns a function that reads the whole configuration folder, if the path is only a part of one. */
function createRootReader(
  path: string,
  { root = path }: StreamHints,
): (() => Promise<CollectedConfigurations>) | undefined {
  if (root === path || !isWithin(path, root)) return undefined;
  return async () => await readFolderConfigurations(await listFolder(root));
}

async function readFolderSource(listing: FolderListing, hints: SourceHints): Promise<ConfigurationSource> {
  const { path } = listing;
  const collected = preferJsonFiles(
    await inferConsumerStreams(await readFolderConfigurations(listing), hints, createRootReader(path, hints)),
  );
  const { found, problems, archives, warnings = [] } = collected;
  const isEmpty = found.length + problems.length + archives.length === 0;
  if (isEmpty && (!hints.mayBeEmpty || warnings.length > 0)) throw noConfigurationError(listing, collected);
  assertSingleBackup(path, collected);
  const files =
    found.some(({ form }) => isStandaloneFile(form)) ||
    [...found, ...problems].some(({ file }) => basename(file).startsWith('stream_'));
  const dataFolderKind = isStreamFolder(listing) ? 'streamFolder' : 'accountFolder';
  return await buildSource(files ? 'configurationFolder' : dataFolderKind, path, collected);
}

/** Reads a backup set, given its folder, its `config` or `data` folder, or a stream folder inside `data`. */
async function readEnclosingSet(
  path: string,
  signal: AbortSignal | undefined,
  { neededStreams }: SourceHints,
): Promise<ConfigurationSource | undefined> {
  const parent = parentOf(path);
  const name = basename(path);
  const setSource =
    (await readSetSource(path, signal, { neededStreams })) ??
    (name === configFolder || name === dataFolder ? await readSetSource(parent, signal, { neededStreams }) : undefined);
  if (setSource !== undefined) return setSource;
  if (basename(parent) !== dataFolder) return undefined;
  const part = await tryReadSet(parentOf(parent), signal, { onlyStreamFolder: name });
  return part === undefined ? undefined : await buildSource('streamFolder', path, part);
}

async function readSetSource(
  path: string,
  signal: AbortSignal | undefined,
  part: SetPart,
): Promise<ConfigurationSource | undefined> {
  const set = await tryReadSet(path, signal, part);
  return set === undefined ? undefined : await buildSource('set', path, set);
}

/**
 * Reads the backup set at `path`. Returns undefined if there is none, or if the set has no configuration for the stream
 * folder `onlyStreamFolder`.
 */
async function tryReadSet(
  path: string,
  signal: AbortSignal | undefined,
  part: SetPart,
): Promise<SetConfigurations | undefined> {
  if (!(await hasSetManifest(path))) return undefined;
  const set = await readSetConfigurations(path, part, signal);
  return set === undefined || (part.onlyStreamFolder !== undefined && set.found.length === 0) ? undefined : set;
}

async function buildSource(
  kind: ConfigurationSource['kind'],
  path: string,
  collected: SetConfigurations | CollectedConfigurations,
): Promise<ConfigurationSource> {
  const { configurations, problems, warnings: overruled } = await deduplicateConfigurations(collected.found);
  const warnings = kind === 'set' ? [] : [...(collected.warnings ?? []), ...overruled];
  // Skip the archives of streams that have a configuration file. A tool that wrote a stream's file also wrote files for
  // all its durable consumers.
  const streamsWithFiles = new Set(
    collected.found.flatMap(({ form, kind, stream }) => (isStandaloneFile(form) && kind === 'stream' ? [stream] : [])),
  );
  const context = 'context' in collected ? collected.context : undefined;
  return {
    kind,
    path,
    configurations,
    problems: [...collected.problems, ...problems],
    ...(warnings.length > 0 && { warnings }),
    archives: collected.archives.filter(({ stream }) => !streamsWithFiles.has(stream)),
    ...(context === undefined ? {} : { context }),
  };
}

/**
 * Throws if the folder contains several backup sets, or a set and other configuration files. They date from different
 * times, so the choice would be ambiguous.
 */
function assertSingleBackup(path: string, { found, archives, sets = [] }: CollectedConfigurations): void {
  const files = [...found.map(({ file }) => file), ...archives.map((archive) => archive.path)];
  const others = files.filter((file) => !sets.some((set) => isWithin(file, set)));
  if (sets.length === 0 || (sets.length === 1 && others.length === 0)) return;
  const newest = sets.map((set) => relative(path, set)).sort((a, b) => (basename(a) < basename(b) ? 1 : -1));
  const setList = formatFirstNames(newest, 3);
  const what = sets.length === 1 ? 'a backup set' : `${sets.length} backup sets`;
  const othersNote = others.length === 0 ? '' : ' and other configuration files';
  throw new BackupError(
    'notABackup',
    `${path} contains ${what} (${setList})${othersNote}. Choose the one you want to use.`,
  );
}

function noConfigurationError(listing: FolderListing, { warnings = [] }: CollectedConfigurations): BackupError {
  const what = isEmptyFolder(listing)
    ? 'the folder is empty.'
    : 'the folder and its subfolders contain no stream_*.json files or stream backups.';
  return new BackupError(
    'notABackup',
    `No stream configuration was found in ${listing.path}: ${what} ${warnings[0]?.text ?? 'Choose another folder.'}`,
    stepsFieldOf(warnings),
  );
}

/**
 * Reads the configurations in an unpacked tar file like those of the folder that was packed. Each entry that was not
 * unpacked is a problem, unless it is hidden or is a link to a folder that is read.
 */
async function readPackedConfigurations(copy: UnpackedCopy, hints: StreamHints): Promise<ConfigurationSource> {
  const folder = await skipWrapperFolders(copy.folder);
  const source = await readConfigurations(folder, undefined, undefined, hints).catch((error: unknown) => {
    throw toPackedFileError(copy, error);
  });
  const problems = [...source.problems];
  for (const entry of copy.skipped) {
    const names = relative(copy.folder, entry.path).split(sep);
    if (names.some((name) => isSystemFolderName(name) || skippedFolderNames.has(name))) continue;
    if (await isLinkToFolderIn(folder, entry)) continue;
    const text = 'is a symbolic link or special file, and was not read. Pack the folder again with tar -h.';
    const error = new ConfigurationError('notABackup', toPackedFilePaths(copy, entry.path), text);
    problems.push({ file: entry.path, error });
  }
  return { ...source, problems };
}

/** Descends through the folders that contain nothing but one other folder. */
async function skipWrapperFolders(folder: string): Promise<string> {
  const { files, folders } = await listFolder(folder);
  const [only, ...others] = folders.filter((name) => !skippedFolderNames.has(name));
  const isWrapper = only !== undefined && others.length === 0 && files.every((name) => name.startsWith('.'));
  return isWrapper ? await skipWrapperFolders(join(folder, only)) : folder;
}

async function isLinkToFolderIn(folder: string, { path, target }: SkippedEntry): Promise<boolean> {
  const resolved = resolve(dirname(path), target);
  if (target === '' || !isInsideFolder(folder, resolved)) return false;
  return (await stat(resolved).catch(() => undefined))?.isDirectory() === true;
}
