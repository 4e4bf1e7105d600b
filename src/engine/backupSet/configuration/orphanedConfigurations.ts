import { join } from 'node:path';
import { formatConfiguration, matchesCanonicalText } from '../../config/text/canonicalJson';
import { parseConfiguration } from '../../config/text/parseConfiguration';
import { withFileErrors } from '../../disk/fileError';
import { sha256Of } from '../../disk/privateFile';
import { readSmallFile } from '../../disk/readJson';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';
import type { GoneFile } from '../../results/configurationResults';
import { inParallel } from '../../util/async/inParallel';
import { listConfigurationFileNames } from '../layout/listFolder';
import {
  assignStreamFileNameParts,
  isConsumerPart,
  isStreamFileName,
  parseConfigurationFileName,
} from '../layout/names';
import { decodeConfiguration, maxConfigurationBytes } from './readConfigurationFile';

const maxConcurrentReads = 16;

/** Fields that every server reports. A file without one of them was written by the user, and may not be applied yet. */
const reportedFields = {
  stream: ['retention', 'max_consumers', 'max_msgs', 'max_bytes', 'max_age', 'discard', 'storage', 'num_replicas'],
  consumer: ['deliver_policy', 'ack_policy', 'replay_policy'],
} as const;

/** Names of the streams and consumers on the server, used to find files of deleted ones. */
export interface LiveNames {
  streams: ReadonlySet<string>;
  /** Durable consumer names, keyed by stream name. If a stream is missing from this map, its consumers are unknown. */
  consumers: ReadonlyMap<string, ReadonlySet<string>>;
}

/** An orphaned file, with the deleted stream or consumer that it configures. */
export interface OrphanedConfiguration extends GoneFile {
  stream: string;
  consumer?: string;
}

/** A file in the configuration folder, identified by its contents. */
interface InspectedFile extends GoneFile {
  stream?: string;
  consumer?: string;
  /** Whether the file is as an export writes it: the canonical text of a configuration that a server has reported. */
  isExported: boolean;
}

/**
 * Finds the files in a configuration folder whose stream or consumer no longer exists. Only files with the text and
 * the name that an export writes are included. Any other file is assumed to belong to the user.
 *
 * @param selectedStreams Streams to check. Default: all streams.
 * @returns The files, sorted by name.
 * @throws BackupError `fileAccess`
 */
export async function findOrphanedConfigurations(
  folder: string,
  live: LiveNames,
  selectedStreams?: ReadonlySet<string>,
): Promise<OrphanedConfiguration[]> {
  const names = await listConfigurationFileNames(folder);
  const files = await inParallel(names, maxConcurrentReads, (name) => inspectFile(folder, name));
  const streamsByPart = new Map([...assignStreamFileNameParts(live.streams)].map(([stream, part]) => [part, stream]));
  for (const { name, stream } of files) {
    const part = parseConfigurationFileName(name)?.stream;
    if (stream !== undefined && part !== undefined) streamsByPart.set(part, stream);
  }
  const orphans = files.flatMap(({ name, sha256, stream, consumer, isExported }): OrphanedConfiguration[] => {
    const parts = parseConfigurationFileName(name);
    if (!isExported || parts === undefined) return [];
    const owner = stream ?? streamsByPart.get(parts.stream);
    if (owner === undefined || (selectedStreams !== undefined && !selectedStreams.has(owner))) return [];
    const file = { name, sha256, stream: owner };
    if (consumer === undefined) return !live.streams.has(owner) && isStreamFileName(name, owner) ? [file] : [];
    const isDeleted = !live.streams.has(owner) || live.consumers.get(owner)?.has(consumer) === false;
    const hasExpectedName = parts.consumer !== undefined && isConsumerPart(parts.consumer, consumer);
    return isDeleted && hasExpectedName ? [{ ...file, consumer }] : [];
  });
  return orphans.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * Removes the files found by {@link findOrphanedConfigurations} that the user or a script has confirmed. A file is removed only
 * if its contents have not changed since the confirmation.
 *
 * @param saveOriginal Called with the contents before the file is removed.
 * @returns The names of the removed files.
 * @throws BackupError `diskFull`, `fileAccess`
 */
export async function removeConfirmedOrphans(
  folder: string,
  orphans: readonly GoneFile[],
  confirmed: readonly GoneFile[],
  saveOriginal: (name: string, text: string) => Promise<void>,
): Promise<string[]> {
  const hashes = new Map(confirmed.map(({ name, sha256 }) => [name, sha256]));
  const removed: string[] = [];
  for (const { name, sha256 } of orphans) {
    if (hashes.get(name) !== sha256) continue;
    const path = join(folder, name);
    const bytes = await withFileErrors('read the file', path, () => readSmallFile(path, maxConfigurationBytes));
    if (sha256Of(bytes) !== sha256) continue;
    await saveOriginal(name, decodeConfiguration(bytes, path));
    await withFileErrors('remove the file', path, () => removeWithRetry(path, { force: true }));
    removed.push(name);
  }
  return removed;
}

async function inspectFile(folder: string, name: string): Promise<InspectedFile> {
  const path = join(folder, name);
  try {
    const bytes = await readSmallFile(path, maxConfigurationBytes);
    const text = decodeConfiguration(bytes, path);
    const sha256 = sha256Of(bytes);
    const { kind, name: entity, config } = parseConfiguration(text, path);
    const isExported =
      reportedFields[kind].every((field) => field in config) &&
      matchesCanonicalText(text, formatConfiguration(kind, config));
    return { name, sha256, isExported, ...(kind === 'stream' ? { stream: entity } : { consumer: entity }) };
  } catch {
    // An unreadable or invalid file is treated as the user's file.
    return { name, sha256: '', isExported: false };
  }
}
