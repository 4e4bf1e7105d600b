import { basename, join } from 'node:path';
import { stat } from 'node:fs/promises';
import type { ConfigurationArchive } from '../configuration/configurationSource';
import { checkConfiguration } from '../../config/text/parseConfiguration';
import type { FoundConfiguration, Gathered } from '../configuration/gathered';
import { readBackupJson } from '../read/backupJson';
import { archiveNames, backupJsonName, nameOfLoneArchive } from '../layout/layout';
import { streamFileName } from '../layout/names';
import type { FolderLook } from '../layout/lookInto';
import { readMagic } from '../../disk/magic';
import { problemOf } from '../configuration/readFile';
import { ifExists } from '../../disk/readJson';

/** Collects the configuration in a folder's `backup.json` and lists the archives that may contain more. */
export async function dataConfigurations(look: FolderLook, named: readonly FoundConfiguration[]): Promise<Gathered> {
  const gathered: Gathered = { found: [], problems: [], archives: [] };
  const stream = look.hasBackupJson ? await addBackupJson(look.path, gathered) : undefined;
  for (const format of look.archives) {
    const path = join(look.path, archiveNames[format]);
    await addArchive(path, stream ?? basename(look.path), stream !== undefined, gathered);
  }
  for (const name of look.files) {
    const guess = nameOfLoneArchive(name);
    if (guess === undefined) continue;
    const hasFile = named.some(({ kind, file }) => kind === 'stream' && basename(file) === streamFileName(guess));
    if (!hasFile) await addArchive(join(look.path, name), guess, false, gathered);
  }
  return gathered;
}

/**
 * Adds the configuration from a folder's `backup.json`. Unlike other configuration files, this file can be large.
 *
 * @returns The stream name, or undefined if it cannot be determined.
 */
export async function addBackupJson(
  folder: string,
  { found, problems }: Pick<Gathered, 'found' | 'problems'>,
): Promise<string | undefined> {
  const file = join(folder, backupJsonName);
  try {
    const { config } = await readBackupJson(folder);
    const { name } = checkConfiguration(config, file);
    found.push({ kind: 'stream', stream: name, config, file, form: 'backupJson' });
    return name;
  } catch (error) {
    problems.push(problemOf(file, error));
    return undefined;
  }
}

async function addArchive(
  path: string,
  stream: string,
  configurationKnown: boolean,
  { archives, problems }: { archives: ConfigurationArchive[] } & Pick<Gathered, 'problems'>,
): Promise<void> {
  try {
    const found = await ifExists(stat(path));
    if (found === undefined || (await readMagic(path)) === undefined) return;
    archives.push({ path, bytes: found.size, stream, configurationKnown });
  } catch (error) {
    problems.push(problemOf(path, error));
  }
}
