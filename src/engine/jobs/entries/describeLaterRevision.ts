import { basename } from 'node:path';
import type { Catalog } from '../../catalog/catalog';
import { continuesLineage } from '../../catalog/queries/comparePoints';
import { isDataRestorePoint } from '../../catalog/restorePoint';
import { isCancelled, messageOf } from '../../errors';
import { streamNameOf } from '../../util/bucketNames';
import type { OperationContext } from '../run/operationContext';
import type { BucketClient } from './bucketClient';
import type { BackedUpBucket } from './bucketRequests';

interface LaterRevisionRequest extends BackedUpBucket {
  /** The backups among which `source` is the last one before that time. */
  catalog: Catalog;
  name: string;
  /** Milliseconds since 1970. */
  before: number;
}

/**
 * Returns a warning if the next backup shows that an entry changed between the last backup before a time and that time.
 *
 * @throws BackupError `cancelled`
 */
export async function describeLaterRevision(
  { catalog, source, bucket, name, before }: LaterRevisionRequest,
  client: BucketClient,
  ctx: OperationContext,
): Promise<string | undefined> {
  const points = (catalog.histories.get(streamNameOf(bucket))?.points ?? []).filter(isDataRestorePoint);
  const chosen = points.find(({ set }) => set.directory === source);
  const next = points.find(({ set, time }) => set.safety === undefined && time >= before);
  if (chosen === undefined || next === undefined) return undefined;
  if (continuesLineage(next, chosen) && next.sample.lastSeq === chosen.sample.lastSeq) return undefined;
  const set = basename(next.set.directory);
  try {
    const { revisions } = await client.readHistory({ source: next.set.directory, bucket, name }, ctx);
    const since = Date.parse(chosen.sample.lastTime ?? '') || 0;
    const later = revisions.findLast(({ time }) => Date.parse(time) > since && Date.parse(time) < before);
    return (
      later &&
      `${JSON.stringify(name)} changed after that backup, at ${later.time}. The backup ${set} has that change as revision ${later.revision}.`
    );
  } catch (error) {
    if (isCancelled(error)) throw error;
    return `The backup ${set} may have a later value from before that time, but cannot be read. ${messageOf(error)}`;
  }
}
