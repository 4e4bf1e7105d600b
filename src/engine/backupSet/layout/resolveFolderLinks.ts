import { join, sep } from 'node:path';
import { resolveLinks } from '../../disk/resolveLinks';
import { realPathOf } from '../../storage/storedFiles';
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
    const target = await resolveLinks(path).catch(() => undefined);
    if (target !== undefined && !join(parent, sep).startsWith(join(target, sep))) links.push({ path, target });
  }
  return links;
}
