import { compareNames } from '../../nats/api/jetstreamApi';
import type { BucketComparison, EntryDifference } from '../../results/bucketResults';
import type { ArchivedBucket } from './archivedBucket';
import { createEntryFilter } from './entryFilter';
import { findUntouchedKeys } from './findUntouchedKeys';
import { haveSameContent, readRevisions, toRevision, type Revision } from './revisions';
import type { ServerBucket } from './serverBucket';
import { trackProgress, type TaskContext } from './taskContext';

/** Number of entries that are compared together. */
const batchSize = 2048;

/** Compares the latest revision of each entry in a backup with the server. */
export async function compareBucket(
  backup: ArchivedBucket,
  server: ServerBucket,
  { filter = '', limit }: { filter?: string; limit: number },
  context: TaskContext,
): Promise<BucketComparison> {
  const { pattern, acceptsId } = createEntryFilter(backup.subjects, filter);
  const { table } = backup;
  const addedIds = new Set<string>();
  const isListed = new Uint8Array(table.ids.length);
  for await (const { ids } of server.listIds(pattern)) {
    for (const id of ids.filter(acceptsId)) {
      const index = table.indexOf(id);
      if (index === -1) addedIds.add(id);
      else isListed[index] = 1;
    }
  }
  const seemsUntouched = filter === '' ? await findUntouchedKeys(backup, server) : undefined;
  // Do not rely on the server's list of deleted sequences alone to show that a key still exists.
  const isUntouched = (id: string) => seemsUntouched?.(id) === true && isListed[table.indexOf(id)] === 1;
  const tally = new DifferenceTally(limit);
  const advance = trackProgress(context, server.info.config.name, 'compare', backup.archive.size);
  const bytesPerEntry = backup.archive.size / (table.ids.filter(acceptsId).length + addedIds.size);
  const batch: { id: string; saved?: Revision }[] = [];
  const compareBatch = async () => {
    const requests = batch.filter(({ id }) => !isUntouched(id));
    const live = await readRevisions(server, requests);
    for (const { id, saved } of batch.splice(0)) {
      tally.add(saved, live.get(id) ?? (isUntouched(id) ? saved : undefined));
      advance(bytesPerEntry);
    }
  };
  for await (const message of backup.readLatest(acceptsId)) {
    const saved = toRevision(backup, message);
    if (batch.push({ id: saved.id, saved }) === batchSize) await compareBatch();
  }
  for (const id of addedIds) if (batch.push({ id }) === batchSize) await compareBatch();
  await compareBatch();
  return { bucket: backup.bucket, ...tally.finish() };
}

/** Counts all differences, and keeps the first `limit` by name. */
class DifferenceTally {
  private readonly counts = { added: 0, changed: 0, deleted: 0, unchanged: 0 };
  private readonly differences: EntryDifference[] = [];

  constructor(private readonly limit: number) {}

  add(saved: Revision | undefined, live: Revision | undefined): void {
    const change = classifyChange(saved, live);
    const name = (saved ?? live)?.entry.name;
    if (change === undefined || name === undefined) return;
    this.counts[change] += 1;
    if (change === 'unchanged') return;
    this.differences.push({ name, change, ...(saved && { backup: saved.entry }), ...(live && { server: live.entry }) });
    if (this.differences.length > 2 * this.limit) this.truncate();
  }

  finish(): Omit<BucketComparison, 'bucket'> {
    this.truncate();
    const { counts, differences } = this;
    return { ...counts, differences, isTruncated: counts.added + counts.changed + counts.deleted > differences.length };
  }

  private truncate(): void {
    this.differences.sort((a, b) => compareNames(a.name, b.name)).splice(this.limit);
  }
}

/** Returns undefined if the entry is present on neither side. */
function classifyChange(
  saved: Revision | undefined,
  live: Revision | undefined,
): EntryDifference['change'] | 'unchanged' | undefined {
  if (saved?.entry.state !== 'present') return live?.entry.state === 'present' ? 'added' : undefined;
  if (live?.entry.state !== 'present') return 'deleted';
  return haveSameContent(saved, live) ? 'unchanged' : 'changed';
}
