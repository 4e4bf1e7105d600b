import type { SeenMirror } from '../../../results/recoveryResults';
import { bucketOf, streamNameOf } from '../../../util/bucketNames';
import { findStoredBucket } from '../../restore/rewrite/renameBucket';

/**
 * Returns the stream name under which clients can use the mirror of a KV bucket or object store. A client derives both
 * the stream name and the subjects from the bucket's name, so the name must match the subjects of the stored messages.
 * They are the origin's, unless the mirror transforms them to its own.
 *
 * @returns Undefined if the origin is not a bucket.
 */
export function findUsableBucketName({
  name,
  origin,
  mirror,
}: Pick<SeenMirror, 'name' | 'origin' | 'mirror'>): string | undefined {
  const bucket = bucketOf(origin) && findStoredBucket({ name, mirror: { ...mirror, name: origin } });
  return bucket && streamNameOf(bucket);
}

/** Returns a warning if clients cannot use a bucket's mirror that is promoted under the name `as`. */
export function describeUnusableBucket(mirror: SeenMirror, as: string): string[] {
  const usable = findUsableBucketName(mirror);
  if (usable === undefined || usable === as) return [];
  return [
    `Clients cannot use ${as} as a bucket, because its messages have the subjects of ${usable}. ` +
      `Copy it to a stream named ${usable} with those subjects.`,
  ];
}
