import { basename, join } from 'node:path';
import { BackupError } from '../../errors';
import { inParallel } from '../../util/inParallel';
import { inTurns } from '../../util/turns';
import { nameOfLoneArchive } from '../layout/layout';
import { isEmptyFolder, isStreamFolder, lookBelow, lookInto } from '../layout/lookInto';
import { readStreamFolder } from './readStreamFolder';
import type { SourceStream } from './source';

const foldersAtOnce = 16;

/**
 * The streams in a folder of streams' folders, in the order of the folders' names. Empty folders are among them, each
 * with its problem; what is no stream's folder is not, nor what is not `wanted` (asked with the folder's path).
 *
 * @param backup the folder that somebody chose, which no link may lead out of
 * @throws BackupError `fileAccess`
 */
export async function readAccountFolder(
  path: string,
  wanted: (folder: string) => boolean = () => true,
  backup = path,
): Promise<SourceStream[]> {
  const { folders, linkedFolders } = await lookInto(path);
  const all = [...folders, ...linkedFolders].sort();
  const names = (await inTurns(all, (name) => (wanted(join(path, name)) ? [name] : []))).flat();
  const ofStreams = (await lookBelow(path, names)).filter(
    (look) => 'problem' in look || isStreamFolder(look) || isEmptyFolder(look),
  );
  const read = (look: { path: string }) => readStreamFolder(look.path, basename(look.path), backup);
  return withoutDoubles(await inParallel(ofStreams, foldersAtOnce, read));
}

/** Of two folders or archives with the same stream nobody can say which is meant: neither is taken. */
export function withoutDoubles(streams: SourceStream[]): SourceStream[] {
  const first = new Map<string, string>();
  const last = new Map<string, string>();
  for (const stream of streams) {
    if (stream.problem !== undefined) continue;
    if (!first.has(stream.name)) first.set(stream.name, placeOf(stream));
    last.set(stream.name, placeOf(stream));
  }
  return streams.map((stream) => {
    const at = placeOf(stream);
    const other = [first, last].map((places) => places.get(stream.name)).find((place) => place !== at);
    if (other === undefined || stream.problem !== undefined) return stream;
    const message = `${at} holds stream ${stream.name}, and so does ${other}. Restore from the one that is meant alone.`;
    return { ...stream, problem: new BackupError('notABackup', message), problemPath: at };
  });
}

/** Several archives may be in one folder, which then does not tell them apart. */
function placeOf({ folder, archivePath }: SourceStream): string {
  return archivePath !== undefined && nameOfLoneArchive(basename(archivePath)) !== undefined ? archivePath : folder;
}
