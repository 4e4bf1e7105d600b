import { stat } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { BackupError } from '../../errors';
import type { ConfigurationSource } from '../configuration/configurationSource';
import { fileConfigurations } from './fromFile';
import { withFileErrors } from '../../disk/fileError';
import { folderConfigurations } from './fromFolder';
import type { Gathered } from '../configuration/gathered';
import { configFolder, dataFolder, manifestName } from '../layout/layout';
import { isEmptyFolder, isStreamFolder, lookInto, type FolderLook } from '../layout/lookInto';
import { isFile, oneOfEach } from '../configuration/oneOfEach';
import { ifExists } from '../../disk/readJson';
import { setConfigurations, type SetConfigurations } from './fromSet';

/**
 * Reads the configurations at a path. The path can be a backup set or part of one, a folder of `stream_*.json` files
 * (from this extension or the legacy `nats backup`), a stream folder, an account folder from the NATS CLI, a folder
 * that contains several of these but at most one set, or a single file. Errors in individual files are reported in
 * `problems` and do not affect other files. Archives are not opened; those that may contain more configurations are
 * listed in `archives`.
 *
 * @throws BackupError `notABackup` if the path contains no configuration; `fileAccess`
 */
export async function readConfigurations(source: string): Promise<ConfigurationSource> {
  const path = resolve(source);
  const stats = await withFileErrors('read the configuration', path, () => stat(path));
  if (!stats.isDirectory()) return await sourceOf('file', path, await fileConfigurations(path));
  const set = await partOfSet(path);
  if (set !== undefined) return set;
  const look = await lookInto(path);
  const gathered = await folderConfigurations(look);
  const { found, problems, archives } = gathered;
  if (found.length + problems.length + archives.length === 0) throw nothingIn(look);
  assertOneBackup(path, gathered);
  const files = [...found, ...problems].some(({ file }) => basename(file).startsWith('stream_'));
  const other = isStreamFolder(look) ? 'streamFolder' : 'accountFolder';
  return await sourceOf(files ? 'configurationFolder' : other, path, gathered);
}

/** Reads a backup set, given its folder, its `config` or `data` folder, or a stream folder inside `data`. */
async function partOfSet(path: string): Promise<ConfigurationSource | undefined> {
  const [above, name] = [dirname(path), basename(path)];
  const whole = (await setAt(path)) ?? (name === configFolder || name === dataFolder ? await setAt(above) : undefined);
  if (whole !== undefined) return whole;
  if (basename(above) !== dataFolder) return undefined;
  const part = await ourSet(dirname(above), name);
  return part === undefined ? undefined : await sourceOf('streamFolder', path, part);
}

async function setAt(path: string): Promise<ConfigurationSource | undefined> {
  const set = await ourSet(path);
  return set === undefined ? undefined : await sourceOf('set', path, set);
}

/**
 * Reads the backup set at `path`. Returns undefined if there is none, or if the set has no configuration for the stream
 * folder `only`.
 */
async function ourSet(path: string, only?: string): Promise<SetConfigurations | undefined> {
  if ((await ifExists(stat(join(path, manifestName)))) === undefined) return undefined;
  const set = await setConfigurations(path, only);
  return set === undefined || (only !== undefined && set.found.length === 0) ? undefined : set;
}

async function sourceOf(
  kind: ConfigurationSource['kind'],
  path: string,
  gathered: SetConfigurations | Gathered,
): Promise<ConfigurationSource> {
  const { configurations, problems } = await oneOfEach(gathered.found);
  // A tool that wrote a stream's file also wrote files for all its durable consumers.
  const inFiles = new Set(
    gathered.found.flatMap(({ form, kind, stream }) => (isFile(form) && kind === 'stream' ? [stream] : [])),
  );
  const context = 'context' in gathered ? gathered.context : undefined;
  return {
    kind,
    path,
    configurations,
    problems: [...gathered.problems, ...problems],
    archives: gathered.archives.filter(({ stream }) => !inFiles.has(stream)),
    ...(context === undefined ? {} : { context }),
  };
}

/**
 * Throws if the folder contains several backup sets, or a set and other configuration files. They date from different
 * times, so the choice would be ambiguous.
 */
function assertOneBackup(path: string, { found, archives, sets = [] }: Gathered): void {
  const files = [...found.map(({ file }) => file), ...archives.map((archive) => archive.path)];
  const others = files.filter((file) => !sets.some((set) => file.startsWith(set + sep)));
  if (sets.length === 0 || (sets.length === 1 && others.length === 0)) return;
  const newest = sets.map((set) => relative(path, set)).sort((a, b) => (basename(a) < basename(b) ? 1 : -1));
  const named =
    newest.length > 3 ? `${newest.slice(0, 3).join(', ')} and ${newest.length - 3} more` : newest.join(', ');
  const what = sets.length === 1 ? 'a backup set' : `${sets.length} backup sets`;
  const beside = others.length === 0 ? '' : ' and other configuration files';
  throw new BackupError('notABackup', `${path} contains ${what} (${named})${beside}. Choose the one you want to use.`);
}

function nothingIn(look: FolderLook): BackupError {
  const what = isEmptyFolder(look)
    ? 'the folder is empty.'
    : 'the folder and its subfolders contain no stream_*.json files or stream backups.';
  return new BackupError(
    'notABackup',
    `No stream configuration was found in ${look.path}: ${what} Choose another folder.`,
  );
}
