import type { BucketEntry } from '../../results/bucketResults';
import type { VerifyTask } from '../../transfer/threads/transferTasks';
import { readStoredFingerprint } from '../../storage/storedFiles';

/** Maximum number of cached lists and revisions together. */
const maxItems = 50_000;

/**
 * The revisions of entries in archives. A history covers more archives than the worker keeps indexes for, so without
 * this cache every request would verify all of them again.
 */
export class RevisionCache {
  /** Ordered from the least to the most recently used. */
  private readonly lists = new Map<string, readonly BucketEntry[]>();
  private items = 0;

  /**
   * Returns the revisions of an entry. Calls `read` unless they are cached and the archive is unchanged.
   *
   * @param query The entry's name, and the IDs of the erasures that apply.
   */
  async get(
    archive: VerifyTask,
    query: readonly string[],
    read: () => Promise<BucketEntry[]>,
  ): Promise<readonly BucketEntry[]> {
    const { archivePath: path } = archive;
    const identity = await readStoredFingerprint(path);
    const key = JSON.stringify([archive, identity, query]);
    const revisions = this.lists.get(key) ?? (await read());
    if (!this.lists.delete(key)) this.items += 1 + revisions.length;
    this.lists.set(key, revisions);
    for (const [oldest, { length }] of this.lists) {
      if (this.items <= maxItems) break;
      this.lists.delete(oldest);
      this.items -= 1 + length;
    }
    return revisions;
  }
}
