import { basename, join } from 'node:path';
import { stat } from 'node:fs/promises';
import { readCompressionFormat } from '../../disk/compressionFormat';
import { assertInsideFolder } from '../../disk/resolveLinks';
import { BackupError, toBackupError } from '../../errors';
import { traitsOf } from '../../storage/address';
import { localOnlyError } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import type { FoundConfiguration } from '../configuration/configurationSource';
import { readConfigurationFile, type ConfigurationReadResult } from '../configuration/readConfigurationFile';
import { resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import { isConfigurationFileName, streamNameOfStandaloneArchive, withoutDecryptedCopies } from '../layout/layout';
import { isStreamFolder, listFolder, type FolderListing } from '../layout/listFolder';
import { streamFileName } from '../layout/names';
import { markDuplicateStreams, readStreamFolder } from './readNatsCliFolder';
import type { BackupSource, SourceStream } from './source';

const maxConcurrentFiles = 16;

/**
 * Counts the archives in a flat folder, or returns 0 if the folder is not flat. Until 2022, `nats backup` wrote
 * archives next to the configurations: at first one `stream_<name>.tgz` per stream, and in later versions only the last
 * stream's archive.
 */
export function countFlatFolderArchives(listing: FolderListing): number {
  const standaloneArchives = listStandaloneArchives(listing).length;
  if (standaloneArchives > 0) return standaloneArchives + (isStreamFolder(listing) ? 1 : 0);
  return isStreamFolder(listing) && listing.files.some(isConfigurationFileName) ? 1 : 0;
}

/** Returns the names of a folder's standalone archives, without decrypted copies. */
export function listStandaloneArchives({ files }: FolderListing): string[] {
  return withoutDecryptedCopies(files.filter((name) => streamNameOfStandaloneArchive(name) !== undefined));
}

/** Reads a folder in which {@link countFlatFolderArchives} found archives. Does not parse the archives. */
export async function readFlatFolder(listing: FolderListing): Promise<BackupSource> {
  const { path } = listing;
  if (!traitsOf(path).isOnDisk) throw localOnlyError(path);
  const read = await inParallel(listing.files.filter(isConfigurationFileName), maxConcurrentFiles, (name) =>
    readConfigurationFile(join(path, name)),
  );
  const standaloneArchives = listStandaloneArchives(listing);
  const streams = await inParallel(standaloneArchives, maxConcurrentFiles, (name) =>
    describeStandaloneArchive(join(path, name), read),
  );
  if (isStreamFolder(listing)) streams.push(await readStreamFolder(path, basename(path)));
  const all = markDuplicateStreams(streams);
  const streamsWithData = new Set(all.map(({ name }) => name));
  const { found } = await resolveConsumerStreams(read);
  const configuredStreams = found.flatMap(({ kind, stream }) => (kind === 'stream' ? [stream] : []));
  const configurationOnly = [...new Set(configuredStreams)].filter((name) => !streamsWithData.has(name)).sort();
  return { kind: 'flatFolder', path, streams: all, configurationOnly };
}

/** Reads a standalone archive and the configuration file next to it, if there is one. */
export async function readStandaloneArchive(path: string): Promise<SourceStream> {
  const guessedName = streamNameOfStandaloneArchive(basename(path));
  const sibling = guessedName === undefined ? undefined : join(path, '..', streamFileName(guessedName));
  const listing = await listFolder(join(path, '..'));
  const hasSibling = sibling !== undefined && listing.files.includes(basename(sibling));
  return await describeStandaloneArchive(path, hasSibling ? [await readConfigurationFile(sibling)] : []);
}

async function describeStandaloneArchive(
  path: string,
  read: readonly ConfigurationReadResult[],
): Promise<SourceStream> {
  const guessedName = streamNameOfStandaloneArchive(basename(path)) ?? basename(path);
  const stream: SourceStream = { name: guessedName, folder: join(path, '..'), archiveBytes: 0, missingConsumers: [] };
  let currentPath = path;
  try {
    await assertInsideFolder(stream.folder, path);
    const { size } = await stat(path);
    if ((await readCompressionFormat(path)) === undefined) {
      const text = `${path} is not an archive: it does not start with an S2 or gzip header. Use another backup.`;
      throw new BackupError('archiveDamaged', text);
    }
    Object.assign(stream, { archivePath: path, archiveBytes: size });
    const sibling = read.find(({ file }) => basename(file) === streamFileName(guessedName));
    if (sibling === undefined) return stream;
    currentPath = sibling.file;
    const config = await extractStreamConfiguration(sibling);
    return { ...stream, name: config.stream, config: config.config };
  } catch (error) {
    return { ...stream, problem: toBackupError(error), problemPath: currentPath };
  }
}

async function extractStreamConfiguration(
  sibling: ConfigurationReadResult,
): Promise<Extract<FoundConfiguration, { kind: 'stream' }>> {
  const { found, problems } = await resolveConsumerStreams([sibling]);
  const [problem] = problems;
  if (problem !== undefined) throw problem.error;
  const stream = found.find((each) => each.kind === 'stream');
  if (stream?.kind === 'stream') return stream;
  throw new BackupError('notABackup', `${sibling.file} is not a stream configuration. Move it out of the folder.`);
}
