import { basename } from 'node:path';
import { joinPath } from '../../storage/address';
import { readStoredSize } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import {
  archiveFileNames,
  backupJsonName,
  configFolder,
  incrementJsonName,
  isConfigurationFileName,
  streamNameOfStandaloneArchive,
} from '../layout/layout';
import { listFolder } from '../layout/listFolder';
import { assignStreamFileNameParts, consumerFileName, streamFileName } from '../layout/names';
import type { Manifest } from '../manifest/manifest';
import type { BackupSource } from './source';

type StreamFileKind = 'archive' | 'backupJson' | 'streamConfiguration' | 'consumerConfiguration' | 'other';

/** One file of a backed-up stream. */
export interface StreamFile {
  /** Absolute path of the file. */
  path: string;
  /** Kind of file, derived from its location and name. */
  kind: StreamFileKind;
  /** Size of the file. Absent if the file is missing. */
  bytes?: number;
}

/**
 * Lists the files of a stream in a backup: the contents of its data folder, if any, then the stream and consumer
 * configurations that the manifest lists, even if they are missing.
 *
 * @param folder Absolute path of the stream's data folder.
 * @throws BackupError `fileAccess` if the folder cannot be listed.
 */
export async function listStreamFiles(
  source: Pick<BackupSource, 'kind' | 'path' | 'manifest'>,
  stream: string,
  folder: string | undefined,
): Promise<StreamFile[]> {
  const { manifest } = source;
  const isFlatFolder = source.kind === 'flatFolder';
  const folderToList = isFlatFolder && folder === undefined ? source.path : folder;
  const names = folderToList === undefined ? [] : (await listFolder(folderToList)).files;
  const data = names
    .filter((name) => !isFlatFolder || isNamedForStream(name, stream))
    .map((name) => classifyDataFile(folderToList ?? '', name));
  const config =
    source.kind === 'set' && manifest !== undefined ? listStreamConfigurationFiles(source.path, manifest, stream) : [];
  return await inParallel([...data, ...config], 16, async (file) => {
    const bytes = await readStoredSize(file.path);
    return bytes === undefined ? file : { ...file, bytes };
  });
}

/**
 * Returns whether the name of a file in a legacy flat backup folder contains the stream's name. Returns false for
 * `stream.tar.s2`, whose stream only `backup.json` identifies.
 */
function isNamedForStream(name: string, stream: string): boolean {
  const own = [streamFileName(stream), consumerFileName(stream, '').replace(/\.json$/, '')];
  return streamNameOfStandaloneArchive(name) === stream || name === own[0] || name.startsWith(own[1] ?? '');
}

function classifyDataFile(folder: string, name: string): StreamFile {
  const isArchive = archiveFileNames.includes(name) || streamNameOfStandaloneArchive(name) !== undefined;
  const configuration = kindOfConfiguration(name);
  if (configuration !== undefined) return { path: joinPath(folder, name), kind: configuration };
  return {
    path: joinPath(folder, name),
    kind: isArchive ? 'archive' : name === backupJsonName || name === incrementJsonName ? 'backupJson' : 'other',
  };
}

function kindOfConfiguration(name: string): StreamFileKind | undefined {
  if (!isConfigurationFileName(name)) return undefined;
  return name.includes('_consumer_') ? 'consumerConfiguration' : 'streamConfiguration';
}

/**
 * Returns the stream's configuration file, then its consumers' files. Their names depend on the names of all streams in
 * the set.
 */
function listStreamConfigurationFiles(set: string, manifest: Manifest, stream: string): StreamFile[] {
  const part = assignStreamFileNameParts(manifest.streams.map(({ name }) => name)).get(stream);
  if (part === undefined) return [];
  const own = streamFileName(part);
  const consumerFilePrefix = consumerFileName(part, '').replace(/\.json$/, '');
  return manifest.files
    .map(({ path }) => path)
    .filter((path) => path.startsWith(`${configFolder}/`))
    .filter((path) => basename(path) === own || basename(path).startsWith(consumerFilePrefix))
    .map((path): StreamFile => {
      const kind = basename(path) === own ? 'streamConfiguration' : 'consumerConfiguration';
      return { path: joinPath(set, path), kind };
    })
    .sort((a, b) => (a.kind === b.kind ? (a.path < b.path ? -1 : 1) : a.kind === 'streamConfiguration' ? -1 : 1));
}
