import { continuesLineage, hasAllMessagesOf } from '../../catalog/queries/comparePoints';
import type { DataRestorePoint } from '../../catalog/restorePoint';
import type { StreamConfig } from '../../model';
import { bucketOf } from '../../util/bucketNames';

/** The part of a restore point that decides which older ones can have further revisions of an entry. */
export interface PointReading {
  /** The revisions of the entry. */
  revisions: readonly { revision: bigint }[];
  config: StreamConfig | undefined;
}

/**
 * Reads the restore points of a bucket that together have every backed-up revision of one entry.
 *
 * A bucket removes the revisions of an entry oldest first. If a point has revision 5, the earlier points from that revision on can
 * therefore add only revisions before 5, and the oldest of those points has all of them.
 *
 * @param points Regular restore points, newest first.
 * @param read Returns undefined if a point is unreadable.
 */
export async function readNecessaryPoints(
  points: readonly DataRestorePoint[],
  read: (point: DataRestorePoint) => Promise<PointReading | undefined>,
): Promise<void> {
  let rest = [...points];
  /** The points of which the first readable one is needed. */
  let candidates: DataRestorePoint[] = [];
  for (;;) {
    const point = candidates.shift() ?? rest.shift();
    if (point === undefined) return;
    const reading = await read(point);
    if (reading === undefined || !point.isComplete) continue;
    rest = rest.filter((older) => !hasAllMessagesOf(point, older));
    const hasSeenOldest = (older: DataRestorePoint) =>
      continuesLineage(point, older) &&
      reading.revisions.some(({ revision }) => BigInt(older.sample.serverLastSeq) >= revision);
    const overlapping = new Set(removesOldestFirst(point, reading.config) ? rest.filter(hasSeenOldest) : []);
    rest = rest.filter((older) => !overlapping.has(older));
    candidates = [...overlapping].filter((older) => !keepsOneRevision(older)).reverse();
  }
}

function keepsOneRevision({ stream, sample }: DataRestorePoint): boolean {
  return bucketOf(stream)?.kind === 'object' || sample.config['max_msgs_per_subject'] === 1;
}

/** A time to live, or the deletion of a message, can remove a later revision and leave an earlier one. */
function removesOldestFirst(point: DataRestorePoint, config: StreamConfig | undefined): boolean {
  return keepsOneRevision(point) || (config?.['deny_delete'] === true && config['allow_msg_ttl'] !== true);
}
