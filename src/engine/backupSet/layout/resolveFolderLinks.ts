import { readlink, stat } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { ifExists } from '../../disk/readJson';
import { resolveLinks } from '../../disk/resolveLinks';
import { BackupError } from '../../errors';
import type { FolderListing } from './listFolder';
import { isRemote } from '../../storage/address';

/** A symbolic link to a folder. Both paths are absolute. */
export interface FolderLink {
  path: string;
  target: string;
}

/**
 * Resolves the targets of a folder's symbolic links to folders. Omits dangling links, and links to the folder itself or
 * to one of its parents.
 */
export async function resolveFolderLinks({ path: folder, linkedFolders }: FolderListing): Promise<FolderLink[]> {
  if (linkedFolders.length === 0) return [];
  const parent = await realPathOf(folder);
  const links: FolderLink[] = [];
  for (const name of linkedFolders) {
    const path = join(folder, name);
    const target = await resolveLinks(path).catch(() => undefined);
    if (target !== undefined && !join(parent, sep).startsWith(join(target, sep))) links.push({ path, target });
  }
  return links;
}

/**
 * Checks that neither a path nor one of its parents is a link to something that does not exist.
 *
 * @throws BackupError `fileAccess`
 */
export async function assertNotBrokenLink(path: string): Promise<void> {
  if (isRemote(path)) return;
  if ((await ifExists(stat(path)).catch(() => 'inaccessible')) !== undefined || dirname(path) === path) return;
  const target = await readlink(path).catch(() => undefined);
  if (target === undefined) return await assertNotBrokenLink(dirname(path));
  const text = `${path} is a link to ${target}, which does not exist. Mount the disk that it is on, or fix the link.`;
  throw new BackupError('fileAccess', text);
}

/** Returns the path with all links resolved, or unchanged if it cannot be resolved. */
export async function realPathOf(path: string): Promise<string> {
  return isRemote(path) ? path : await resolveLinks(path).catch(() => path);
}
