import { opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { toBackupError, type BackupError } from '../../errors';
import type { ArchiveFormat } from '../../model';
import { errorNumber, withFileErrors } from '../../disk/fileError';
import { inParallel } from '../../util/inParallel';
import { archiveNames, backupJsonName, isConfigurationName, manifestName } from './layout';
import { ifExists } from '../../disk/readJson';

/** What a folder's names say, before anything in it is read. */
export interface FolderLook {
  path: string;
  hasManifest: boolean;
  hasBackupJson: boolean;
  /** By their names only: archive V2 may well be called `stream.tar.s2`. */
  archives: ArchiveFormat[];
  files: string[];
  folders: string[];
  /** Symbolic links to folders; dangling links and link loops are in `files`. */
  linkedFolders: string[];
}

/** What is in a folder, or why it cannot be listed. */
export type Look = FolderLook | { path: string; problem: BackupError };

const foldersAtOnce = 16;

/**
 * Looks into the folders of a folder that was listed before, in the order of their names. Somebody may have removed one
 * since, which is then not among them, and one may be closed to this user: neither keeps the others from being read.
 *
 * @param before called with each folder's path before it is listed; what it throws ends the search
 */
export async function lookBelow(
  folder: string,
  names: readonly string[],
  before?: (path: string) => void,
): Promise<Look[]> {
  const looks = await inParallel(names, foldersAtOnce, (name) => {
    before?.(join(folder, name));
    return lookIfThere(join(folder, name));
  });
  return looks.filter((look) => look !== undefined);
}

/** Undefined where there is no such folder, or no more. */
export async function lookIfThere(path: string): Promise<Look | undefined> {
  try {
    return await lookInto(path);
  } catch (error) {
    const problem = toBackupError(error);
    return errorNumber(problem.cause) === 'ENOENT' ? undefined : { path, problem };
  }
}

/** @throws BackupError `fileAccess` */
export async function lookInto(path: string): Promise<FolderLook> {
  const files: string[] = [];
  const folders: string[] = [];
  const linkedFolders: string[] = [];
  await withFileErrors('list the folder', path, async () => {
    // Piece by piece, because somebody's folder may hold a million files.
    for await (const entry of await opendir(path, { bufferSize: 512 })) {
      if (entry.isDirectory()) folders.push(entry.name);
      else if (!entry.isSymbolicLink()) files.push(entry.name);
      else if ((await stat(join(path, entry.name)).catch(() => undefined))?.isDirectory())
        linkedFolders.push(entry.name);
      else files.push(entry.name);
    }
  });
  return {
    path,
    hasManifest: files.includes(manifestName),
    hasBackupJson: files.includes(backupJsonName),
    archives: (['v1', 'v2'] as const).filter((format) => files.includes(archiveNames[format])),
    files: files.sort(),
    folders: folders.sort(),
    linkedFolders: linkedFolders.sort(),
  };
}

/** Names of the files that are called like configurations; none where there is no such folder. @throws BackupError `fileAccess` */
export async function configurationNamesIn(folder: string): Promise<string[]> {
  if ((await ifExists(stat(folder))) === undefined) return [];
  return (await lookInto(folder)).files.filter(isConfigurationName);
}

/** Whether a folder looks like one stream's data, whole or not. */
export function isStreamFolder(look: FolderLook): boolean {
  return look.hasBackupJson || look.archives.length > 0;
}

/** Whether nothing at all is in the folder, as the `nats` command line leaves it for a stream it could not back up. */
export function isEmptyFolder({ files, folders, linkedFolders }: FolderLook): boolean {
  return files.length + folders.length + linkedFolders.length === 0;
}
