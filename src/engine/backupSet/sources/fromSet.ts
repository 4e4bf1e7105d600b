import { join } from 'node:path';
import { BackupError, toBackupError } from '../../errors';
import { inParallel } from '../../util/inParallel';
import { mapYielding } from '../../util/eventLoopYielder';
import type { ConfigurationArchive, ConfigurationProblem } from '../configuration/configurationSource';
import type { FoundConfiguration, CollectedConfigurations } from '../configuration/collectedConfigurations';
import { backupJsonName, configFolder, dataFolder, isConfigurationName, manifestName } from '../layout/layout';
import { listFolder } from '../layout/listFolder';
import type { Manifest } from '../manifest/manifest';
import { readManifest } from '../manifest/manifestFile';
import { resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import { consumerFileName, streamFileName } from '../layout/names';
import { problemOf, readConfigurationFile, type ReadConfiguration } from '../configuration/readConfigurationFile';
import { readListedStreams, readSet } from '../read/readSet';
import type { SourceStream } from '../read/source';

const maxConcurrentReads = 16;

/** The configurations in a backup set and, if its manifest is readable, the context it was created from. */
export type SetConfigurations = CollectedConfigurations & { context?: string };

/**
 * Collects the configurations in a backup set from its `config` folder. For streams that have no file there, uses their
 * `backup.json`, their archives and the manifest.
 *
 * @param only Name of a folder in `data`. Limits the result to that stream.
 * @returns Undefined if the folder's `manifest.json` belongs to another program.
 * @throws BackupError `fileAccess`
 */
export async function readSetConfigurations(path: string, only?: string): Promise<SetConfigurations | undefined> {
  const manifest = await tryReadManifest(path);
  if (manifest === undefined) return undefined;
  const known = manifest instanceof BackupError ? undefined : filterManifest(manifest, only);
  const read = await readConfig(path, only);
  const { found, problems } = await resolveConsumerStreams(read);
  const named = new Set(found.flatMap((each) => (each.kind === 'stream' ? [each.stream] : [])));
  const streams = known === undefined ? await foundStreams(path, only) : await listedStreams(path, known, named);
  const data = fromData(streams.filter(({ name }) => !named.has(name)));
  const file = join(path, manifestName);
  const listed = await listedFiles(path, known);
  return {
    found: [
      ...(known === undefined ? found : await addModificationWarnings(listed, found, read)),
      ...data.found,
      ...fromManifest(file, known),
    ],
    problems: [
      ...(manifest instanceof BackupError ? [problemOf(file, manifest)] : []),
      ...(await findMissingFiles(listed, read)),
      ...problems,
      ...data.problems,
    ],
    archives: data.archives,
    ...(known === undefined ? {} : { context: known.context }),
  };
}

/** Returns the manifest, the error if it is damaged, or undefined if it belongs to another program. */
async function tryReadManifest(path: string): Promise<Manifest | BackupError | undefined> {
  try {
    return await readManifest(path);
  } catch (thrown) {
    const error = toBackupError(thrown);
    return error.code === 'notABackup' ? undefined : error;
  }
}

function filterManifest(manifest: Manifest, only: string | undefined): Manifest {
  if (only === undefined) return manifest;
  return {
    ...manifest,
    streams: manifest.streams.filter(({ folder }) => folder === only),
    files: manifest.files.filter(
      ({ path }) => path.startsWith(`${dataFolder}/${only}/`) || belongsToStream(only, path),
    ),
  };
}

/** Returns whether a file belongs to the stream. A stream's data folder and its files share the same name component. */
function belongsToStream(part: string, path: string): boolean {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name === streamFileName(part) || name.startsWith(consumerFileName(part, '').replace(/\.json$/, ''));
}

async function readConfig(path: string, only: string | undefined): Promise<ReadConfiguration[]> {
  const { folders, linkedFolders } = await listFolder(path);
  if (![...folders, ...linkedFolders].includes(configFolder)) return [];
  const folder = join(path, configFolder);
  const names = (await listFolder(folder)).files.filter(isConfigurationName);
  const selected = only === undefined ? names : names.filter((name) => belongsToStream(only, name));
  return await inParallel(selected, maxConcurrentReads, (name) => readConfigurationFile(join(folder, name), path));
}

async function listedStreams(path: string, manifest: Manifest, named: ReadonlySet<string>): Promise<SourceStream[]> {
  const selected = manifest.streams.filter(({ name, folder }) => folder !== undefined && !named.has(name));
  return await readListedStreams(path, manifest, selected);
}

async function foundStreams(path: string, only: string | undefined): Promise<SourceStream[]> {
  const streams = (await readSet(path))?.streams ?? [];
  return only === undefined ? streams : streams.filter(({ folder }) => folder === join(path, dataFolder, only));
}

/** Returns the manifest's SHA-256 for each file in `config`, keyed by absolute path. */
async function listedFiles(path: string, manifest: Manifest | undefined): Promise<Map<string, string>> {
  const listed = new Map<string, string>();
  await mapYielding(manifest?.files ?? [], (file) => {
    if (file.path.startsWith(`${configFolder}/`)) listed.set(join(path, file.path), file.sha256);
  });
  return listed;
}

/** Adds a warning to each file that was edited or added after the backup. The file is still used as is. */
async function addModificationWarnings(
  listed: ReadonlyMap<string, string>,
  found: FoundConfiguration[],
  read: readonly ReadConfiguration[],
): Promise<FoundConfiguration[]> {
  const currentHashes = new Map(read.map((each) => [each.file, 'sha256' in each ? each.sha256 : '']));
  return await mapYielding(found, (each) => {
    const { file, warnings = [] } = each;
    const saved = listed.get(file);
    if (saved === currentHashes.get(file)) return each;
    const what =
      saved === undefined ? 'is not listed in the manifest of its backup set' : 'has changed since the backup';
    return { ...each, warnings: [...warnings, `${file} ${what}. Its current contents are used.`] };
  });
}

async function findMissingFiles(
  listed: ReadonlyMap<string, string>,
  read: readonly ReadConfiguration[],
): Promise<ConfigurationProblem[]> {
  const existing = new Set(read.map(({ file }) => file));
  const missing = [...listed.keys()].filter((file) => !existing.has(file));
  return await mapYielding(missing, (file) => {
    const text = `${file} is listed in the manifest of its backup set but does not exist. It was deleted or moved.`;
    return { file, error: new BackupError('fileAccess', text) };
  });
}

function fromData(streams: readonly SourceStream[]): CollectedConfigurations {
  const found: FoundConfiguration[] = [];
  const problems: ConfigurationProblem[] = [];
  const archives: ConfigurationArchive[] = [];
  for (const { name, folder, config, archivePath, archiveBytes, problem, problemPath } of streams) {
    if (problem !== undefined) problems.push({ ...problemOf(problemPath ?? folder, problem), stream: name });
    else if (config !== undefined && archivePath !== undefined) {
      const file = join(folder, backupJsonName);
      found.push({ kind: 'stream', stream: name, config, file, form: 'backupJson' });
      archives.push({ path: archivePath, bytes: archiveBytes, stream: name, configurationKnown: true });
    }
  }
  return { found, problems, archives };
}

/** Returns the durable consumers that the server omitted from a snapshot. */
function fromManifest(file: string, manifest: Manifest | undefined): FoundConfiguration[] {
  return (manifest?.streams ?? []).flatMap(({ name, missingConsumers }) =>
    missingConsumers
      .filter(({ config }) => config.durable_name !== undefined && config.durable_name !== '')
      .map(({ name: consumer, config }): FoundConfiguration => {
        return { kind: 'consumer', stream: name, consumer, config, file, form: 'manifest' };
      }),
  );
}
