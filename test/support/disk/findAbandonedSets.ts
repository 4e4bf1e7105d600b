import { findBackups } from '../../../src/engine/backupSet/read/findBackups';

/** Finds the partial sets in a backup folder whose owning process has exited. */
export async function findAbandonedSets(backupFolder: string): Promise<string[]> {
  const abandoned: string[] = [];
  for await (const found of findBackups(backupFolder, { depth: 2 })) {
    if (found.kind === 'partial' && found.abandoned) abandoned.push(found.path);
  }
  return abandoned;
}
