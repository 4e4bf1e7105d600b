import type { BackedUpRevision, BucketEntry } from '../../results/bucketResults';

/** A revision of a key or object, and the places that have it. */
export interface KnownRevision extends BucketEntry {
  /** Absolute paths of the backups, newest first. Empty if only the server has the revision. */
  sources: string[];
  /** Absent if only backups have the revision. */
  onServer?: 'current' | 'earlier';
}

/** Returns a key that is equal for all copies of a revision. A fresh bucket reuses numbers, but a restored one keeps the times. */
export function keyOfRevision({ time, revision }: BucketEntry): string {
  return `${time} ${revision}`;
}

export function compareRevisions(a: BucketEntry, b: BucketEntry): number {
  return Number(a.time < b.time) - Number(a.time > b.time) || Number(b.revision - a.revision);
}

/**
 * Combines the revisions in backups with those on the server into one list, newest first.
 *
 * @param live The revisions on the server, oldest first.
 */
export function mergeRevisions(backedUp: readonly BackedUpRevision[], live: readonly BucketEntry[]): KnownRevision[] {
  const revisions = new Map<string, KnownRevision>(backedUp.map((each) => [keyOfRevision(each), each]));
  for (const entry of live) {
    const key = keyOfRevision(entry);
    const onServer = entry === live.at(-1) ? 'current' : 'earlier';
    revisions.set(key, { ...entry, sources: revisions.get(key)?.sources ?? [], onServer });
  }
  return [...revisions.values()].sort(compareRevisions);
}
