import { basename } from 'node:path';
import { joinPath, traitsOf } from '../../storage/address';
import type {
  CollectedConfigurations,
  ConfigurationArchive,
  FoundConfiguration,
} from '../configuration/configurationSource';
import { checkConfiguration } from '../../config/text/parseConfiguration';
import { readBackupJson } from '../read/backupJson';
import { backupJsonName, streamNameOfStandaloneArchive } from '../layout/layout';
import { streamFileName } from '../layout/names';
import { readListedSize, type FolderListing } from '../layout/listFolder';
import { readCompressionFormat } from '../../disk/compressionFormat';
import { toConfigurationProblem } from '../configuration/readConfigurationFile';
import { listStandaloneArchives } from '../read/flatFolder';

/** Collects the configuration in a folder's `backup.json` and lists the archives that may contain more. */
export async function readDataConfigurations(
  listing: FolderListing,
  fileConfigurations: readonly FoundConfiguration[],
): Promise<CollectedConfigurations> {
  const collected: CollectedConfigurations = { found: [], problems: [], archives: [] };
  const stream = listing.hasBackupJson ? await addBackupJson(listing.path, collected) : undefined;
  for (const name of listing.archives)
    await addArchive(listing, name, stream ?? basename(listing.path), stream !== undefined, collected);
  for (const name of listStandaloneArchives(listing)) {
    const guessedName = streamNameOfStandaloneArchive(name) ?? name;
    const hasFile = fileConfigurations.some(
      ({ kind, file }) => kind === 'stream' && basename(file) === streamFileName(guessedName),
    );
    if (!hasFile) await addArchive(listing, name, guessedName, false, collected);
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
  const file = joinPath(folder, backupJsonName);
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
  listing: FolderListing,
  name: string,
  stream: string,
  configurationKnown: boolean,
  { archives, problems }: { archives: ConfigurationArchive[] } & Pick<CollectedConfigurations, 'problems'>,
): Promise<void> {
  const path = joinPath(listing.path, name);
  try {
    const bytes = await readListedSize(listing, name);
    if (bytes === undefined || (traitsOf(path).isOnDisk && (await readCompressionFormat(path)) === undefined)) return;
    archives.push({ path, bytes, stream, configurationKnown });
  } catch (error) {
    problems.push(toConfigurationProblem(path, error));
  }
}
