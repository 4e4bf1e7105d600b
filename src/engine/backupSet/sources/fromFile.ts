import { stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { joinPath, parentOf, traitsOf } from '../../storage/address';
import { BackupError } from '../../errors';
import { readFolderConfigurations } from './fromFolder';
import { addBackupJson } from './fromData';
import type { CollectedConfigurations, CollectedFiles } from '../configuration/configurationSource';
import { backupJsonName, configFolder, manifestName, streamNameOfStandaloneArchive } from '../layout/layout';
import { readCompressionFormat } from '../../disk/compressionFormat';
import { listPossibleStreamNames, resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import { toConfigurationProblem, readConfigurationFile } from '../configuration/readConfigurationFile';
import { listFolder } from '../layout/listFolder';
import { readConfigurationFiles, readIfConfiguration } from './readConfigurationFiles';
import { localOnlyError, pathExists } from '../../storage/storedFiles';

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
