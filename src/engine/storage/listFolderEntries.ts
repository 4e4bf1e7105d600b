import { opendir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { withFileErrors } from '../disk/fileError';
import { BackupError } from '../errors';
import { isRemote } from './address';
import type { StoredFile } from './storage';
import { storageOf } from './storageOf';

/** The names in a folder, in no particular order. */
export interface FolderEntries {
  files: string[];
  folders: string[];
  /** Symbolic links to folders; dangling links and link loops are in `files`. */
  linkedFolders: string[];
  /** The files by name. Present only if the listing includes sizes and versions, as in object storage. */
  objects?: ReadonlyMap<string, StoredFile>;
}

/**
 * Lists a folder in the cheapest way that its storage has. In object storage, a folder exists only while it has content.
 *
 * @throws BackupError `fileAccess`, whose cause has the code `ENOENT` if the folder does not exist; an error of object
 * storage.
 */
export async function listFolderEntries(path: string, signal?: AbortSignal): Promise<FolderEntries> {
  if (!isRemote(path)) return await withFileErrors('list the folder', path, () => listLocalEntries(path));
  const { files, folders } = await storageOf(path).list(path, { signal });
  if (files.length + folders.length > 0) return toFolderEntries(files, folders);
  const text = `The backup or folder ${path} does not exist. Check the address; it may have been deleted.`;
  throw new BackupError('fileAccess', text, { cause: Object.assign(new Error(text), { code: 'ENOENT' }) });
}

export function toFolderEntries(files: readonly StoredFile[], folders: string[]): FolderEntries {
  const objects = new Map(files.map((file) => [file.name, file]));
  return { files: [...objects.keys()], folders, linkedFolders: [], objects };
}

async function listLocalEntries(path: string): Promise<FolderEntries> {
  const entries: FolderEntries = { files: [], folders: [], linkedFolders: [] };
  // Read the entries in batches, because a user's folder may hold a million files.
  for await (const entry of await opendir(path, { bufferSize: 512 })) {
    const { name } = entry;
    const target = entry.isSymbolicLink() ? await stat(join(path, name)).catch(() => undefined) : undefined;
    if (entry.isDirectory()) entries.folders.push(name);
    else if (target?.isDirectory()) entries.linkedFolders.push(name);
    else entries.files.push(name);
  }
  return entries;
}
