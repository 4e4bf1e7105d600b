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
 * Reads the streams in a folder of stream folders, ordered by folder name. An empty folder is included with a problem.
 * Other folders are skipped, as are those whose path `wanted` rejects.
 *
 * @param backup The folder that the user selected. No link may lead outside it.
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

/** Marks folders or archives that contain the same stream with a problem, because it is ambiguous which one to use. */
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
    const message = `Both ${at} and ${other} contain stream ${stream.name}. Choose one of them as the restore source.`;
    return { ...stream, problem: new BackupError('notABackup', message), problemPath: at };
  });
}

/**
 * Returns a stream's location: the archive's path for a standalone archive, since several can share a folder, and
 * otherwise the folder.
 */
function placeOf({ folder, archivePath }: SourceStream): string {
  return archivePath !== undefined && nameOfLoneArchive(basename(archivePath)) !== undefined ? archivePath : folder;
}
