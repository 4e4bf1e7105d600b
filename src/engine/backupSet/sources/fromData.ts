import { basename, join } from 'node:path';
import { stat } from 'node:fs/promises';
import type { ConfigurationArchive } from '../configuration/configurationSource';
import { checkConfiguration } from '../../config/text/parseConfiguration';
import type { FoundConfiguration, CollectedConfigurations } from '../configuration/collectedConfigurations';
import { readBackupJson } from '../read/backupJson';
import { archiveNames, backupJsonName, streamNameOfStandaloneArchive } from '../layout/layout';
import { streamFileName } from '../layout/names';
import type { FolderListing } from '../layout/listFolder';
import { readCompressionFormat } from '../../disk/compressionFormat';
import { toConfigurationProblem } from '../configuration/readConfigurationFile';
import { ifExists } from '../../disk/readJson';

/** Collects the configuration in a folder's `backup.json` and lists the archives that may contain more. */
export async function readDataConfigurations(
  listing: FolderListing,
  fileConfigurations: readonly FoundConfiguration[],
): Promise<CollectedConfigurations> {
  const collected: CollectedConfigurations = { found: [], problems: [], archives: [] };
  const stream = listing.hasBackupJson ? await addBackupJson(listing.path, collected) : undefined;
  for (const format of listing.archives) {
    const path = join(listing.path, archiveNames[format]);
    await addArchive(path, stream ?? basename(listing.path), stream !== undefined, collected);
  }
  for (const name of listing.files) {
    const guessedName = streamNameOfStandaloneArchive(name);
    if (guessedName === undefined) continue;
    const hasFile = fileConfigurations.some(
      ({ kind, file }) => kind === 'stream' && basename(file) === streamFileName(guessedName),
    );
    if (!hasFile) await addArchive(join(listing.path, name), guessedName, false, collected);
  }
  return collected;
}

/**
 * Adds the configuration from a folder's `backup.json`. Unlike other configuration files, this file can be large.
 *
 * @returns The stream name, or undefined if it cannot be determined.
 */
export async function addBackupJson(
  folder: string,
  { found, problems }: Pick<CollectedConfigurations, 'found' | 'problems'>,
): Promise<string | undefined> {
  const file = join(folder, backupJsonName);
  try {
    const { config } = await readBackupJson(folder);
    const { name } = checkConfiguration(config, file);
    found.push({ kind: 'stream', stream: name, config, file, form: 'backupJson' });
    return name;
  } catch (error) {
    problems.push(toConfigurationProblem(file, error));
    return undefined;
  }
}

async function addArchive(
  path: string,
  stream: string,
  configurationKnown: boolean,
  { archives, problems }: { archives: ConfigurationArchive[] } & Pick<CollectedConfigurations, 'problems'>,
): Promise<void> {
  try {
    const found = await ifExists(stat(path));
    if (found === undefined || (await readCompressionFormat(path)) === undefined) return;
    archives.push({ path, bytes: found.size, stream, configurationKnown });
  } catch (error) {
    problems.push(toConfigurationProblem(path, error));
  }
}
