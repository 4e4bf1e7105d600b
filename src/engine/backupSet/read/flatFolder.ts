import { basename, join } from 'node:path';
import { stat } from 'node:fs/promises';
import { assertInside } from '../../disk/assertInside';
import { BackupError, toBackupError } from '../../errors';
import { inParallel } from '../../util/inParallel';
import type { FoundConfiguration } from '../configuration/collectedConfigurations';
import { isConfigurationName, streamNameOfStandaloneArchive } from '../layout/layout';
import { streamFileName } from '../layout/names';
import { isStreamFolder, listFolder, type FolderListing } from '../layout/listFolder';
import { readMagic } from '../../disk/magic';
import { resolveConsumerStreams } from '../configuration/resolveConsumerStreams';
import { markDuplicateStreams } from './readAccountFolder';
import { readConfigurationFile, type ReadConfiguration } from '../configuration/readConfigurationFile';
import { readStreamFolder } from './readStreamFolder';
import type { BackupSource, SourceStream } from './source';

const maxConcurrentFiles = 16;

/**
 * Counts the archives in a flat folder, or returns 0 if the folder is not flat. Until 2022, `nats backup` wrote
 * archives next to the configurations: at first one `stream_<name>.tgz` per stream, and in later versions only the last
 * stream's archive.
 */
export function archivesInFlatFolder(listing: FolderListing): number {
  const standaloneArchives = listing.files.filter((name) => streamNameOfStandaloneArchive(name) !== undefined).length;
  if (standaloneArchives > 0) return standaloneArchives + (isStreamFolder(listing) ? 1 : 0);
  return isStreamFolder(listing) && listing.files.some(isConfigurationName) ? 1 : 0;
}

/** Reads a folder in which {@link archivesInFlatFolder} found archives. Does not parse the archives. */
export async function readFlatFolder(listing: FolderListing): Promise<BackupSource> {
  const { path } = listing;
  const read = await inParallel(listing.files.filter(isConfigurationName), maxConcurrentFiles, (name) =>
    readConfigurationFile(join(path, name)),
  );
  const standaloneArchives = listing.files.filter((name) => streamNameOfStandaloneArchive(name) !== undefined);
  const streams = await inParallel(standaloneArchives, maxConcurrentFiles, (name) =>
    describeStandaloneArchive(join(path, name), read),
  );
  if (isStreamFolder(listing)) streams.push(await readStreamFolder(path, basename(path)));
  const all = markDuplicateStreams(streams);
  const held = new Set(all.map(({ name }) => name));
  const { found } = await resolveConsumerStreams(read);
  const configured = found.flatMap(({ kind, stream }) => (kind === 'stream' ? [stream] : []));
  const configurationOnly = [...new Set(configured)].filter((name) => !held.has(name)).sort();
  return { kind: 'flatFolder', path, streams: all, configurationOnly };
}

/** Reads a standalone archive and the configuration file next to it, if there is one. */
export async function readStandaloneArchive(path: string): Promise<SourceStream> {
  const guess = streamNameOfStandaloneArchive(basename(path));
  const sibling = guess === undefined ? undefined : join(path, '..', streamFileName(guess));
  const listing = await listFolder(join(path, '..'));
  const has = sibling !== undefined && listing.files.includes(basename(sibling));
  return await describeStandaloneArchive(path, has ? [await readConfigurationFile(sibling)] : []);
}

async function describeStandaloneArchive(path: string, read: readonly ReadConfiguration[]): Promise<SourceStream> {
  const guess = streamNameOfStandaloneArchive(basename(path)) ?? basename(path);
  const stream: SourceStream = { name: guess, folder: join(path, '..'), archiveBytes: 0, missingConsumers: [] };
  let at = path;
  try {
    await assertInside(stream.folder, path);
    const { size } = await stat(path);
    if ((await readMagic(path)) === undefined) {
      const text = `${path} is not an archive: it does not start with an S2 or gzip header. Use another backup.`;
      throw new BackupError('archiveDamaged', text);
    }
    Object.assign(stream, { archivePath: path, archiveBytes: size });
    const sibling = read.find(({ file }) => basename(file) === streamFileName(guess));
    if (sibling === undefined) return stream;
    at = sibling.file;
    const config = await configurationOf(sibling);
    return { ...stream, name: config.stream, config: config.config };
  } catch (error) {
    return { ...stream, problem: toBackupError(error), problemPath: at };
  }
}

async function configurationOf(sibling: ReadConfiguration): Promise<Extract<FoundConfiguration, { kind: 'stream' }>> {
  const { found, problems } = await resolveConsumerStreams([sibling]);
  const [problem] = problems;
  if (problem !== undefined) throw problem.error;
  const stream = found.find((each) => each.kind === 'stream');
  if (stream?.kind === 'stream') return stream;
  throw new BackupError('notABackup', `${sibling.file} is not a stream configuration. Move it out of the folder.`);
}
