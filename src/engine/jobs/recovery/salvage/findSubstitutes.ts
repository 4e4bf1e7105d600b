import type { ConfigurationSource } from '../../../backupSet/configuration/configurationSource';
import { readConfigurations } from '../../../backupSet/sources/readConfigurations';
import { readCatalog } from '../../../catalog/catalogReader';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { SubstituteConfiguration } from '../../../serverStore/salvage/salvageStream';
import type { SalvageRequest } from './salvageRequest';

/**
 * Returns the stream configurations in the request's file or folder, by name.
 *
 * @throws BackupError if one cannot be read, or there is none.
 */
export async function readGivenConfigurations(
  { config }: SalvageRequest,
  signal: AbortSignal,
): Promise<Map<string, StreamConfig>> {
  if (config === undefined) return new Map();
  const source = await readConfigurations(config, signal);
  if (source.problems[0] !== undefined) throw source.problems[0].error;
  const configs = streamConfigsOf(source);
  if (configs.size > 0) return configs;
  const text = `${config} has no configuration of a stream. Specify a stream's JSON file, or a folder of such files.`;
  throw new BackupError('invalidOption', text, { option: 'config' });
}

/**
 * Finds a configuration for each of these streams: the given one, or else that of its latest readable backup.
 *
 * @throws BackupError `cancelled`, or a failure of the store.
 */
export async function findSubstitutes(
  streams: readonly string[],
  given: ReadonlyMap<string, StreamConfig>,
  { backupFolder, context }: SalvageRequest,
  signal: AbortSignal,
): Promise<Map<string, SubstituteConfiguration>> {
  const substitutes = new Map<string, SubstituteConfiguration>();
  for (const [name, config] of given) substitutes.set(name, { config, from: 'file' });
  if (streams.every((name) => substitutes.has(name))) return substitutes;
  for (const { directory, points } of (await readCatalog(backupFolder, context, { signal })).regularSets) {
    const needed = points.filter(({ stream }) => streams.includes(stream) && !substitutes.has(stream));
    const source =
      needed.length === 0 ? undefined : await readConfigurations(directory, signal).catch(ignoreUnreadable);
    for (const [name, config] of source === undefined ? [] : streamConfigsOf(source))
      if (!substitutes.has(name)) substitutes.set(name, { config, from: 'backup' });
  }
  return substitutes;
}

function streamConfigsOf({ configurations }: ConfigurationSource): Map<string, StreamConfig> {
  return new Map(configurations.flatMap((each) => (each.kind === 'stream' ? [[each.stream, each.config]] : [])));
}
