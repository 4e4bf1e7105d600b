import { compareNames } from '../../nats/api/jetstreamApi';
import type { BucketEntry } from '../../results/bucketResults';
import { mapLazily } from '../../util/lazyList';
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
  const ids = backup.table.ids.filter(acceptsId);
  for await (const message of backup.readEntries(mapLazily(ids, (id) => ({ id })))) {
    const { entry } = toRevision(backup, message);
    if (!matchesPattern(entry.name, pattern)) continue;
    // The table already holds the name of a key, which saves a copy.
    if (entry.state === 'present') presentNames.push(backup.bucket.kind === 'kv' ? ids[message.index]! : entry.name);
    else deleted.push(entry);
  }
  return {
    presentNames: presentNames.sort(compareNames),
    deleted: deleted.sort((a, b) => compareNames(a.name, b.name)),
  };
}
