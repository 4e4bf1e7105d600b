import { basename, join } from 'node:path';
import { stat } from 'node:fs/promises';
import { assertInside } from '../../disk/assertInside';
import { BackupError, toBackupError } from '../../errors';
import { inParallel } from '../../util/inParallel';
import type { FoundConfiguration } from '../configuration/gathered';
import { isConfigurationName, nameOfLoneArchive } from '../layout/layout';
import { streamFileName } from '../layout/names';
import { isStreamFolder, lookInto, type FolderLook } from '../layout/lookInto';
import { readMagic } from '../../disk/magic';
import { nameConsumers } from '../configuration/nameConsumers';
import { withoutDoubles } from './readAccountFolder';
import { readConfigurationFile, type ReadConfiguration } from '../configuration/readFile';
import { readStreamFolder } from './readStreamFolder';
import type { BackupSource, SourceStream } from './source';

const filesAtOnce = 16;

/**
 * Counts the archives in a flat folder, or returns 0 if the folder is not flat. Until 2022, `nats backup` wrote
 * archives next to the configurations: at first one `stream_<name>.tgz` per stream, and in later versions only the last
 * stream's archive.
 */
export function archivesInFlatFolder(look: FolderLook): number {
  const lone = look.files.filter((name) => nameOfLoneArchive(name) !== undefined).length;
  if (lone > 0) return lone + (isStreamFolder(look) ? 1 : 0);
  return isStreamFolder(look) && look.files.some(isConfigurationName) ? 1 : 0;
}

/** Reads a folder in which {@link archivesInFlatFolder} found archives. Does not parse the archives. */
export async function readFlatFolder(look: FolderLook): Promise<BackupSource> {
  const { path } = look;
  const read = await inParallel(look.files.filter(isConfigurationName), filesAtOnce, (name) =>
    readConfigurationFile(join(path, name)),
  );
  const lone = look.files.filter((name) => nameOfLoneArchive(name) !== undefined);
  const streams = await inParallel(lone, filesAtOnce, (name) => loneArchive(join(path, name), read));
  if (isStreamFolder(look)) streams.push(await readStreamFolder(path, basename(path)));
  const all = withoutDoubles(streams);
  const held = new Set(all.map(({ name }) => name));
  const { found } = await nameConsumers(read);
  const configured = found.flatMap(({ kind, stream }) => (kind === 'stream' ? [stream] : []));
  const configurationOnly = [...new Set(configured)].filter((name) => !held.has(name)).sort();
  return { kind: 'flatFolder', path, streams: all, configurationOnly };
}

/** Reads a standalone archive and the configuration file next to it, if there is one. */
export async function readLoneArchive(path: string): Promise<SourceStream> {
  const guess = nameOfLoneArchive(basename(path));
  const beside = guess === undefined ? undefined : join(path, '..', streamFileName(guess));
  const look = await lookInto(join(path, '..'));
  const has = beside !== undefined && look.files.includes(basename(beside));
  return await loneArchive(path, has ? [await readConfigurationFile(beside)] : []);
}

async function loneArchive(path: string, read: readonly ReadConfiguration[]): Promise<SourceStream> {
  const guess = nameOfLoneArchive(basename(path)) ?? basename(path);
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
    const beside = read.find(({ file }) => basename(file) === streamFileName(guess));
    if (beside === undefined) return stream;
    at = beside.file;
    const config = await configurationOf(beside);
    return { ...stream, name: config.stream, config: config.config };
  } catch (error) {
    return { ...stream, problem: toBackupError(error), problemPath: at };
  }
}

async function configurationOf(beside: ReadConfiguration): Promise<Extract<FoundConfiguration, { kind: 'stream' }>> {
  const { found, problems } = await nameConsumers([beside]);
  const [problem] = problems;
  if (problem !== undefined) throw problem.error;
  const stream = found.find((each) => each.kind === 'stream');
  if (stream?.kind === 'stream') return stream;
  throw new BackupError('notABackup', `${beside.file} is not a stream configuration. Move it out of the folder.`);
}
