import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import {
  BackupError,
  CatalogReader,
  configurationFolderOf,
  contextFolderName,
  readLocation,
  suggestAsOf,
  type IdentifiedSource,
  type KnownBackups,
} from '../engine';
import { canWriteToFolder, joinPath, traitsOf } from '../engine/helpers';
import { defaultDirectory, resolveLocalPath, type Invocation } from './readArguments';
import { originOf } from './readVariables';
import { describeBackupNames, resolveBackupName } from './resolveConnection';

/**
 * Returns the folder that `export` writes by default. It belongs to a project, so the variable for the backups does not move it.
 *
 * @throws BackupError `invalidOption` if the location is in object storage.
 */
export function findDefaultConfigurationFolder(invocation: Invocation, name: string): string {
  const { command, variables } = invocation;
  const directory = variables.directory === undefined ? invocation.directory : resolve(defaultDirectory);
  if (traitsOf(directory).isOnDisk) return configurationFolderOf(directory, name);
  const advice = command === 'export' ? 'Specify a folder.' : 'Specify a folder or a backup set as the source.';
  throw new BackupError('invalidOption', `Configuration files for git are not kept in object storage. ${advice}`);
}

/**
 * Returns the default source of `drift` and `apply`.
 *
 * @throws BackupError `fileAccess` if it does not exist; `invalidOption`
 */
export function findDefaultConfigurationSource(invocation: Invocation, name: string): string {
  const folder = findDefaultConfigurationFolder(invocation, name);
  if (existsSync(folder)) return folder;
  const advice = 'Run export to create it, or specify a folder or a backup set as the source.';
  throw new BackupError('fileAccess', `The default source ${folder} does not exist. ${advice}`);
}

/**
 * Returns the location that the user's backups are in: `--directory`, or else the location of the source. The default
 * directory is the last choice, because the working directory may vanish with a container.
 */
export function findBackupLocation({ flags, directory }: Invocation, source?: IdentifiedSource): string {
  const { path = '', context = '' } = source?.set ?? {};
  const isInLocation = source?.set !== undefined && basename(dirname(path)) === contextFolderName(context);
  return flags.directory === undefined && isInLocation ? dirname(dirname(path)) : directory;
}

/**
 * Returns the backups that `--directory` and `--name` select. Nothing is read until an operation needs them.
 *
 * @param safetyLocation A further location to read.
 */
export function createKnownBackups(invocation: Invocation, safetyLocation = invocation.directory): KnownBackups {
  const reader = new CatalogReader();
  const readCatalog = async (signal: AbortSignal) => {
    const name = await resolveBackupName(invocation);
    const locations = [...new Set([invocation.directory, safetyLocation])];
    const folders = locations.map((location) => joinPath(location, contextFolderName(name)));
    return await reader.read(folders, name, { signal });
  };
  return { readCatalog, manifests: reader.manifests };
}

/** Returns the location for safety backups, operation records and previous configurations. They need a local folder. */
export function findSafetyLocation(invocation: Invocation, source?: IdentifiedSource): string {
  const specified = invocation.flags['safety-directory'];
  if (specified !== undefined) return resolveLocalPath(specified, originOf('safety-directory', invocation.variables));
  const location = findBackupLocation(invocation, source);
  return traitsOf(location).isOnDisk ? location : resolve(defaultDirectory);
}

/**
 * Checks that a safety copy can be kept in `location`.
 *
 * @throws BackupError `invalidOption`
 */
export async function assertUsableSafetyLocation(...args: Parameters<typeof findSafetyLocationProblem>): Promise<void> {
  const problem = await findSafetyLocationProblem(...args);
  if (problem !== undefined)
    throw new BackupError(
      'invalidOption',
      `Nothing was changed. The current state must be saved first, but ${problem}`,
    );
}

/**
 * Returns a clause with the reason why no safety copy can be kept in `location`, followed by a sentence of advice.
 *
 * @param isCreatedByDefault Whether the default directory may be created for it.
 */
export async function findSafetyLocationProblem(
  { flags, variables, directory, source = directory }: Invocation,
  { location, context }: { location: string; context: string },
  isCreatedByDefault: boolean,
): Promise<string | undefined> {
  const isDirectoryChosen = (flags.directory ?? variables.directory) !== undefined && traitsOf(directory).isOnDisk;
  const isChosen = flags['safety-directory'] !== undefined || isDirectoryChosen || existsSync(location);
  const isWritable =
    (await canWriteToFolder(location)) && (await canWriteToFolder(join(location, contextFolderName(context))));
  if (isWritable && (isChosen || isCreatedByDefault)) return undefined;
  const problem = isWritable ? 'no local backup location is known' : `${location} is not writable`;
  const needsOwnFolder = !isWritable || [directory, source].some((path) => !traitsOf(path).isOnDisk);
  const advice = `Specify a writable, persistent folder with ${needsOwnFolder ? '--safety-directory' : '--directory'}.`;
  return `${problem}. ${advice}`;
}

/**
 * Reads the backups that `--directory` and `--name` select.
 *
 * @throws BackupError `notABackup` if there are none.
 */
export async function readBackups(
  invocation: Invocation,
  options: Parameters<typeof readLocation>[2],
  reader: CatalogReader,
): ReturnType<typeof readLocation> {
  const { directory } = invocation;
  const name = await resolveBackupName(invocation);
  const backups = await readLocation(directory, name, options, reader);
  if (backups.catalog.input.sets.length + backups.unreadableSets.length > 0) return backups;
  const advice = 'Specify the location with --directory, and the name of the backups with --name.';
  throw new BackupError(
    'notABackup',
    `${directory} has no backups of ${name}. ${advice}${await describeBackupNames(directory, name)}${suggestAsOf(directory)}`,
  );
}
