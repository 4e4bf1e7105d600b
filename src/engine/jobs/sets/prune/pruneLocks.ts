import { basename } from 'node:path';
import type { LockWait, ReleaseLock } from '../../../backupSet/location/location';
import { locationOf } from '../../../backupSet/location/locationOf';
import { ignoreDiskFull } from '../../../disk/fileError';

/**
 * The locks of one prune.
 *
 * A full disk may have no room for the lock of a folder until a set is removed. The prune then starts as it does in a
 * bucket: it removes a set only in favor of newer restore points, and checks them again before each removal.
 */
export class PruneLocks {
  private readonly releases: ReleaseLock[] = [];
  private readonly unlockedFolders = new Set<string>();
  private readonly readSets = new Set<string>();
  private readonly setReleases: ReleaseLock[] = [];
  /** Whether another prune may have run since the plan was created. */
  mayOverlap = false;

  /**
   * Acquires the lock of a context's folder, unless the disk is full.
   *
   * @returns False if `wait` is absent and another prune holds the lock.
   * @throws BackupError `cancelled`, `fileAccess`
   */
  async lockFolder(folder: string, wait?: LockWait): Promise<boolean> {
    try {
      const release = await locationOf(folder).lockForPruning(folder, wait);
      if (release === undefined) return false;
      this.releases.push(release);
      this.unlockedFolders.delete(folder);
    } catch (error) {
      ignoreDiskFull(error);
      this.unlockedFolders.add(folder);
      this.mayOverlap = true;
    }
    return true;
  }

  /** Protects a set that the prune relies on from deletion. Never throws. */
  async lockSet(set: string): Promise<void> {
    this.setReleases.push(await locationOf(set).lockForReading(set));
    this.readSets.add(set);
  }

  /**
   * Acquires the locks for which there was no room, and returns the reason that no set may be removed now, if any.
   *
   * @throws BackupError `fileAccess`
   */
  async findObstacle(): Promise<string | undefined> {
    if (!this.mayOverlap) return undefined;
    // Waiting could deadlock with a prune that waits for the lock of another folder.
    for (const folder of this.unlockedFolders)
      if (!(await this.lockFolder(folder)))
        return `Another prune of ${folder} is running. Prune again when it has finished.`;
    for (const set of this.readSets)
      if (!(await locationOf(set).hasSet(set)))
        return `The backup ${basename(set)} was deleted during the prune. Prune again.`;
    return undefined;
  }

  /** Releases the locks from {@link lockSet}, so that a further plan can remove those sets. */
  async releaseSets(): Promise<void> {
    this.readSets.clear();
    for (const release of this.setReleases.splice(0).reverse()) await release();
  }

  async release(): Promise<void> {
    await this.releaseSets();
    for (const release of this.releases.splice(0).reverse()) await release();
  }
}
