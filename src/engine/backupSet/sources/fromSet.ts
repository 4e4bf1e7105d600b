import { BackupError } from '../../errors';
import { joinPath, traitsOf } from '../../storage/address';
import { toFileProblem } from '../../storage/storedFiles';
import { throwIfAborted } from '../../util/async/abort';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { collapseMissingFiles } from '../check/collapseMissingFiles';
import type {
  CollectedConfigurations,
  ConfigurationArchive,
  ConfigurationProblem,
  FoundConfiguration,
} from '../configuration/configurationSource';
import { toConfigurationProblem, type ConfigurationReadResult } from '../configuration/readConfigurationFile';
import { resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import {
  backupJsonName,
  configFolder,
  dataFolder,
  incrementJsonName,
  isSystemFolderName,
  manifestName,
} from '../layout/layout';
import { listFolder } from '../layout/listFolder';
import { consumerFileName, streamFileName } from '../layout/names';
import { locationOf } from '../location/locationOf';
import { createStreamLookup, type Manifest } from '../manifest/manifest';
import { readManifest } from '../manifest/manifestFile';
import { readListedStreams, readSet } from '../read/readSet';
import type { SourceStream } from '../read/source';
import { readConfigurationFiles, readIfConfiguration } from './readConfigurationFiles';

/** The configurations in a backup set and, if its manifest is readable, the context it was created from. */
export type SetConfigurations = CollectedConfigurations & { context?: string };

/** The part of a set to read. Default: the whole set. */
export interface SetPart {
  /** Name of a folder in `data`. Limits the result to that stream. */
  onlyStreamFolder?: string | undefined;
  /** Omits the other streams that the manifest lists. */
  neededStreams?: readonly string[] | undefined;
}

/**
 * Collects the configurations in a backup set from its `config` folder. For streams that have no file there, uses their
 * `backup.json`, their archives and the manifest.
 *
 * @returns Undefined if the folder's `manifest.json` belongs to another program.
 * @throws BackupError `fileAccess`, `cancelled`
 */
export async function readSetConfigurations(
  path: string,
  { onlyStreamFolder, neededStreams }: SetPart = {},
  signal?: AbortSignal,
): Promise<SetConfigurations | undefined> {
  const manifest = await tryReadManifest(path);
  if (manifest === undefined) return undefined;
  const whole = manifest instanceof BackupError ? undefined : manifest;
  const isNeeded = createFileFilter(whole, neededStreams);
  const filteredManifest = whole && filterManifest(whole, { onlyStreamFolder, neededStreams }, isNeeded);
  const read = await readConfigFolder(path, onlyStreamFolder, isNeeded, signal);
  const { found, problems } = await resolveConsumerStreams(read);
  const streamsWithFiles = new Set(found.flatMap((each) => (each.kind === 'stream' ? [each.stream] : [])));
  const streams =
    filteredManifest === undefined
      ? await readStreamsWithoutManifest(path, onlyStreamFolder)
      : await readStreamsWithoutFiles(path, filteredManifest, streamsWithFiles);
  const data = collectDataConfigurations(streams.filter(({ name }) => !streamsWithFiles.has(name)));
  const file = joinPath(path, manifestName);
  const listedHashes = await collectConfigFileHashes(path, filteredManifest);
  const missing = await findMissingFiles(listedHashes, read);
  if (filteredManifest === undefined || missing.length + problems.length > 0)
    await locationOf(path).assertNotDeleted(path);
  return {
    found: [
      ...(filteredManifest === undefined ? found : await addModificationWarnings(listedHashes, found, read)),
      ...data.found,
      ...collectOmittedConsumers(file, filteredManifest),
    ],
    problems: [
      ...(manifest instanceof BackupError ? [toConfigurationProblem(file, manifest)] : []),
      ...missing,
      ...problems,
      ...data.problems,
    ],
    archives: data.archives,
    ...(filteredManifest === undefined ? {} : { context: filteredManifest.context }),
  };
}

/** Returns the manifest, the error if it is damaged, or undefined if it belongs to another program. */
async function tryReadManifest(path: string): Promise<Manifest | BackupError | undefined> {
  try {
    return await readManifest(path);
  } catch (thrown) {
    const error = toFileProblem(thrown);
    return error.code === 'notABackup' ? undefined : error;
  }
}

/** A predicate for a path relative to the set. */
type FileFilter = (path: string) => boolean;

/** Returns a filter that rejects the files of the streams that the manifest lists and that are not needed. */
function createFileFilter(manifest: Manifest | undefined, neededStreams: SetPart['neededStreams']): FileFilter {
  if (manifest === undefined || neededStreams === undefined) return () => true;
  const streamOf = createStreamLookup(manifest);
  const needed = new Set([...neededStreams, undefined]);
  return (path) => needed.has(streamOf(path));
}

function filterManifest(
  manifest: Manifest,
  { onlyStreamFolder, neededStreams }: SetPart,
  isNeeded: FileFilter,
): Manifest {
  if (neededStreams !== undefined) {
    const needed = new Set(neededStreams);
    const streams = manifest.streams.filter(({ name }) => needed.has(name));
    return { ...manifest, streams, files: manifest.files.filter(({ path }) => isNeeded(path)) };
  }
  if (onlyStreamFolder === undefined) return manifest;
  return {
    ...manifest,
    streams: manifest.streams.filter(({ folder }) => folder === onlyStreamFolder),
    files: manifest.files.filter(
      ({ path }) => path.startsWith(`${dataFolder}/${onlyStreamFolder}/`) || belongsToStream(onlyStreamFolder, path),
    ),
  };
}

/** Returns whether a file belongs to the stream. A stream's data folder and its files share the same name component. */
function belongsToStream(part: string, path: string): boolean {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name === streamFileName(part) || name.startsWith(consumerFileName(part, '').replace(/\.json$/, ''));
}

async function readConfigFolder(
  path: string,
  onlyStreamFolder: string | undefined,
  isNeeded: FileFilter,
  signal: AbortSignal | undefined,
): Promise<ConfigurationReadResult[]> {
  const { folders, linkedFolders } = await listFolder(path);
  if (![...folders, ...linkedFolders].includes(configFolder)) return [];
  const folder = joinPath(path, configFolder);
  const listing = await listFolder(folder);
  const readOne = (file: string) => {
    throwIfAborted(signal, 'Reading the configuration');
    return readIfConfiguration(file, path);
  };
  if (onlyStreamFolder !== undefined) {
    const files = listing.files.filter((name) => belongsToStream(onlyStreamFolder, name));
    return await readConfigurationFiles({ path: folder, files }, readOne);
  }
  const subfolders = [...listing.folders, ...listing.linkedFolders].filter((name) => !isSystemFolderName(name));
  const unread = subfolders.map((name) => {
    const file = joinPath(folder, name);
    const text = `${file} was added to a backup set and was not read. Move it out of the set.`;
    return { file, problem: { file, error: new BackupError('notABackup', text) } };
  });
  const files = listing.files.filter((name) => isNeeded(`${configFolder}/${name}`));
  return [...(await readConfigurationFiles({ path: folder, files }, readOne)), ...unread];
}

async function readStreamsWithoutFiles(
  path: string,
  manifest: Manifest,
  streamsWithFiles: ReadonlySet<string>,
): Promise<SourceStream[]> {
  const selected = manifest.streams.filter(({ name, folder }) => folder !== undefined && !streamsWithFiles.has(name));
  return await readListedStreams(path, manifest, selected);
}

async function readStreamsWithoutManifest(path: string, onlyStreamFolder: string | undefined): Promise<SourceStream[]> {
  const streams = (await readSet(path))?.streams ?? [];
  return onlyStreamFolder === undefined
    ? streams
    : streams.filter(({ folder }) => folder === joinPath(path, dataFolder, onlyStreamFolder));
}

/** Returns the manifest's SHA-256 for each file in `config`, keyed by absolute path. */
async function collectConfigFileHashes(path: string, manifest: Manifest | undefined): Promise<Map<string, string>> {
  const listedHashes = new Map<string, string>();
  const listed = manifest?.files.filter((file) => file.path.startsWith(`${configFolder}/`)) ?? [];
  const { files } = await collapseMissingFiles(path, manifest ?? {}, listed);
  await mapYielding(files, (file) => void listedHashes.set(joinPath(path, file.path), file.sha256));
  return listedHashes;
}

/** Adds a warning to each file that was edited or added after the backup. The file is still used as is. */
async function addModificationWarnings(
  listedHashes: ReadonlyMap<string, string>,
  found: FoundConfiguration[],
  read: readonly ConfigurationReadResult[],
): Promise<FoundConfiguration[]> {
  const currentHashes = new Map(read.map((each) => [each.file, 'sha256' in each ? each.sha256 : '']));
  return await mapYielding(found, (each) => {
    const { file, warnings = [] } = each;
    const savedHash = listedHashes.get(file);
    if (savedHash === currentHashes.get(file)) return each;
    const what =
      savedHash === undefined ? 'is not listed in the manifest of its backup set' : 'has changed since the backup';
    return { ...each, warnings: [...warnings, `${file} ${what}. Its current contents are used.`] };
  });
}

async function findMissingFiles(
  listedHashes: ReadonlyMap<string, string>,
  read: readonly ConfigurationReadResult[],
): Promise<ConfigurationProblem[]> {
  const existing = new Set(read.map(({ file }) => file));
  const missing = [...listedHashes.keys()].filter((file) => !existing.has(file));
  return await mapYielding(missing, (file) => {
    const text = `${file} is listed in the manifest of its backup set but does not exist. It was deleted or moved.`;
    return { file, error: new BackupError('fileAccess', text) };
  });
}

function collectDataConfigurations(streams: readonly SourceStream[]): CollectedConfigurations {
  const found: FoundConfiguration[] = [];
  const problems: ConfigurationProblem[] = [];
  const archives: ConfigurationArchive[] = [];
  for (const {
    name,
    folder,
    config,
    archivePath,
    archiveBytes,
    sha256,
    problem,
    problemPath,
    isIncrement,
  } of streams) {
    if (problem !== undefined)
      problems.push({ ...toConfigurationProblem(problemPath ?? folder, problem), stream: name });
    else if (config !== undefined && archivePath !== undefined) {
      const file = joinPath(folder, isIncrement === true ? incrementJsonName : backupJsonName);
      found.push({ kind: 'stream', stream: name, config, file, form: 'backupJson' });
      archives.push({
        path: archivePath,
        bytes: archiveBytes,
        stream: name,
        configurationKnown: true,
        ...(!traitsOf(archivePath).isOnDisk && { sha256 }),
      });
    }
  }
  return { found, problems, archives };
}

/** Returns the durable consumers that the server omitted from a snapshot. */
function collectOmittedConsumers(file: string, manifest: Manifest | undefined): FoundConfiguration[] {
  return (manifest?.streams ?? []).flatMap(({ name, missingConsumers }) =>
    missingConsumers
      .filter(({ config }) => config.durable_name !== undefined && config.durable_name !== '')
      .map(({ name: consumer, config }): FoundConfiguration => {
        return { kind: 'consumer', stream: name, consumer, config, file, form: 'manifest' };
      }),
  );
}
