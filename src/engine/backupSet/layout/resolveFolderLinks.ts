import { realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import type { FolderListing } from './listFolder';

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
    const target = await realpath(path).catch(() => undefined);
    if (target !== undefined && !join(parent, sep).startsWith(join(target, sep))) links.push({ path, target });
  }
  return links;
}

/** Returns the path with all links resolved, or unchanged if it cannot be resolved. */
export async function realPathOf(path: string): Promise<string> {
  return await realpath(path).catch(() => path);
}
