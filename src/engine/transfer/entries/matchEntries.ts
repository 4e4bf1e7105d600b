import { compareNames } from '../../nats/api/jetstreamApi';
import type { BucketEntry } from '../../results/bucketResults';
import { matchesPattern } from '../../util/streamSelection';
import type { BucketResultsByKind } from '../threads/bucketTasks';
import type { ArchivedBucket } from './archivedBucket';
import { toRevision } from './revisions';

/** Finds the entries of a backup whose names match a pattern, in one pass over its archive. */
export async function matchEntries(
  backup: ArchivedBucket,
  pattern: string,
): Promise<BucketResultsByKind['matchEntries']> {
  const presentNames: string[] = [];
  const deleted: BucketEntry[] = [];
  // Only its metadata has the certain name of an object.
  const acceptsId = (id: string) => backup.bucket.kind !== 'kv' || matchesPattern(id, pattern);
  const requests = backup.table.ids.filter(acceptsId).map((id) => ({ id }));
  for await (const message of backup.readEntries(requests)) {
    const { entry } = toRevision(backup, message);
    if (!matchesPattern(entry.name, pattern)) continue;
    if (entry.state === 'present') presentNames.push(entry.name);
    else deleted.push(entry);
  }
  return {
    presentNames: presentNames.sort(compareNames),
    deleted: deleted.sort((a, b) => compareNames(a.name, b.name)),
  };
}
