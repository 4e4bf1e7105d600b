import { setImmediate } from 'node:timers/promises';
import { BackupError } from '../../errors';
import type { FileProblem } from './checkFiles';
import { configFolder, manifestName } from '../layout/layout';
import {
  isEmptyFolder,
  isStreamFolder,
  isSystemFolder,
  listOptionalFolder,
  listSubfolders,
} from '../layout/listFolder';
import { dataFilesOf, type Manifest, type ManifestStream } from '../manifest/manifest';
import { assignStreamFileNameParts, parseConfigurationFileName, streamFileName } from '../layout/names';
import { joinPath } from '../../storage/address';

/**
 * Returns an error for each required file that the manifest does not list, because changes to such a file would go
 * undetected. The required files are the configurations of each stream and its consumers, and `backup.json` for streams
 * with data. The archive's name is derived from its format.
 */
export async function findUnlistedFiles({ streams, files }: Manifest): Promise<BackupError[]> {
  const parts = assignStreamFileNameParts(streams.map(({ name }) => name));
  // Yield to the event loop between steps, because each is slow for 10,000 streams.
  await setImmediate();
  const listed = new Set(files.map(({ path }) => path));
  const configurationCounts = countConfigurations(files);
  await setImmediate();
  const texts = streams.flatMap((stream) =>
    describeUnlistedFiles(stream, parts.get(stream.name) ?? stream.name, listed, configurationCounts),
  );
  return texts.map((text) => new BackupError('archiveMismatch', `${manifestName} ${text}. The manifest was changed.`));
}

/**
 * Describes the files of one stream that the manifest fails to list.
 *
 * @param part The stream's escaped name, as used in file names.
 */
function describeUnlistedFiles(
  stream: ManifestStream,
  part: string,
  listed: ReadonlySet<string>,
  configurationCounts: ReadonlyMap<string, number>,
): string[] {
  const { name, outcome, folder, configurations } = stream;
  const streamConfigPath = `${configFolder}/${streamFileName(part)}`;
  const isSaved = outcome === 'backedUp' || outcome === 'configurationOnly';
  const required = [
    ...(isSaved ? [streamConfigPath] : []),
    ...(folder === undefined ? [] : [dataFilesOf({}, stream).json]),
  ];
  const missing = required.filter((path) => !listed.has(path));
  const count = configurationCounts.get(part) ?? 0;
  const hasExpectedCount =
    configurations === undefined || configurations === count || missing.includes(streamConfigPath);
  return [
    ...missing.map((path) => `does not list ${path}, which belongs to the backup`),
    ...(hasExpectedCount
      ? []
      : [
          `lists the wrong number of configuration files for stream ${name} and its consumers: ` +
            `${count} instead of ${configurations}`,
        ]),
  ];
}

/** Counts the files in `config/` by the stream part of their names. */
function countConfigurations(files: Manifest['files']): Map<string, number> {
  const configurationCounts = new Map<string, number>();
  for (const { path } of files) {
    if (!path.startsWith(`${configFolder}/`)) continue;
    const part = parseConfigurationFileName(path.slice(configFolder.length + 1))?.stream;
    if (part !== undefined) configurationCounts.set(part, (configurationCounts.get(part) ?? 0) + 1);
  }
  return configurationCounts;
}

/** Unexpected entries in a folder that should contain only stream folders. */
interface StrayEntries {
  /** Nonempty folders that contain no stream backup. Each `path` is absolute. */
  folders: FileProblem[];
  /**
   * Absolute paths of stray files and of folders that other software added. This extension ignores them, but they prevent the NATS CLI from restoring the
   * account.
   */
  files: string[];
}

/**
 * Finds unexpected entries in a folder that should contain only stream folders. A missing folder is treated as empty.
 *
 * @throws BackupError `fileAccess`
 */
export async function findStrayEntries(folder: string): Promise<StrayEntries> {
  const listing = await listOptionalFolder(folder);
  if (listing === undefined) return { folders: [], files: [] };
  const names = [...listing.folders, ...listing.linkedFolders].sort();
  const children = await listSubfolders(folder, names);
  const strays = children.flatMap((child): FileProblem[] => {
    if (isSystemFolder(child)) return [];
    if ('problem' in child) return [child];
    return isStreamFolder(child) || isEmptyFolder(child)
      ? []
      : [{ path: child.path, problem: strayFolderError(child.path) }];
  });
  return {
    folders: strays,
    files: [
      ...listing.files.map((name) => joinPath(folder, name)),
      ...children.filter(isSystemFolder).map(({ path }) => path),
    ],
  };
}

function strayFolderError(path: string): BackupError {
  const remedy = 'Move it elsewhere, because it prevents the NATS CLI from restoring the account.';
  return new BackupError(
    'notABackup',
    `${path} is among the stream folders but does not contain a stream backup. ${remedy}`,
  );
}
