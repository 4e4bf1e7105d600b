import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { BackupError, contextFolderName, isSetFolderName } from '../engine';
import { joinPath } from '../engine/helpers';
import type { Invocation } from './readArguments';
import { resolveBackupName } from './resolveConnection';

/**
 * Replaces a source that is a set's name, as `list` prints it, with the set's path in the location. A file or folder of
 * that name in the working directory takes precedence.
 *
 * @throws BackupError `invalidOption` if neither a context nor `--name` selects the backups; `fileAccess`
 */
export async function resolveSetName(invocation: Invocation): Promise<Invocation> {
  const { command, source, directory } = invocation;
  if (command === 'export' || command === 'salvage' || source === undefined || existsSync(source)) return invocation;
  if (dirname(source) !== process.cwd()) return invocation;
  const name = basename(source);
  const findSet = async () => joinPath(directory, contextFolderName(await resolveBackupName(invocation)), name);
  if (isSetFolderName(name)) return { ...invocation, source: await findSet() };
  // Any other name is either a renamed set or a mistyped path.
  const renamed = await findSet().catch(() => undefined);
  if (renamed !== undefined && existsSync(renamed)) return { ...invocation, source: renamed };
  // In restic, this word selects the newest snapshot.
  if (name === 'latest' && ['restore', 'verify', 'drill'].includes(command))
    throw new BackupError('fileAccess', `${source} does not exist. To ${command} the latest backup, omit the source.`);
  return invocation;
}
