import { readSections } from '../../archive/messages/readSections';
import { compareNames } from '../../nats/api/jetstreamApi';
import { listDeletedSequences } from '../../nats/api/streamDetails';
import type { BucketComparison, EntryDifference } from '../../results/bucketResults';
import { inParallel } from '../../util/async/inParallel';
import { streamNameOf } from '../../util/bucketNames';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import type { ArchivedBucket } from './archivedBucket';
import { createEntryFilter } from './entryFilter';
import { haveSameContent, readRevisions, toHashedRevision, type BucketSource, type HashedRevision } from './revisions';
import type { ServerBucket } from './serverBucket';
import { trackProgress, type TaskContext } from './taskContext';

/** Number of entries that are compared together. */
const batchSize = 2048;

/** Compares the latest revision of each entry in a backup with the server, or with another backup that takes its place. */
export async function compareBucket(
  backup: ArchivedBucket,
  server: ServerBucket | ArchivedBucket,
  { filter = '', limit }: { filter?: string; limit: number },
  context: TaskContext,
): Promise<BucketComparison> {
  const { pattern, acceptsId } = createEntryFilter(backup.subjects, filter);
  const { table } = backup;
  const addedIds = new Set<string>();
  const isListed = new Uint8Array(table.ids.length);
  for await (const { ids } of (server as BucketSource).listIds(pattern)) {
    for (const id of ids.filter(acceptsId)) {
      const index = table.indexOf(id);
      if (index === -1) addedIds.add(id);
      else isListed[index] = 1;
    }
  }
  const seemsUntouched = filter === '' && 'info' in server ? await findUntouchedKeys(backup, server) : undefined;
  // Do not rely on the server's list of deleted sequences alone to show that a key still exists.
  const isUntouched = (id: string) => seemsUntouched?.(id) === true && isListed[table.indexOf(id)] === 1;
  const tally = new DifferenceTally(limit);
  const advance = trackProgress(context, streamNameOf(backup.bucket), 'compare', backup.archive.size);
  const bytesPerEntry = backup.archive.size / (table.ids.filter(acceptsId).length + addedIds.size);
  const batch: { id: string; saved?: HashedRevision }[] = [];
  const compareBatch = async () => {
    const requests = batch.filter(({ id }) => !isUntouched(id));
    const live = await readRevisions(server, requests);
    for (const { id, saved } of batch.splice(0)) {
      tally.add(saved, live.get(id) ?? (isUntouched(id) ? saved : undefined));
      advance(bytesPerEntry);
    }
  };
  for await (const message of backup.readLatest(acceptsId)) {
    const saved = toHashedRevision(backup, message);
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

  add(saved: HashedRevision | undefined, live: HashedRevision | undefined): void {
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
  saved: HashedRevision | undefined,
  live: HashedRevision | undefined,
): EntryDifference['change'] | 'unchanged' | undefined {
  if (saved?.entry.state !== 'present') return live?.entry.state === 'present' ? 'added' : undefined;
  if (live?.entry.state !== 'present') return 'deleted';
  return haveSameContent(saved, live) ? 'unchanged' : 'changed';
}

/** Number of keys below which requesting each of them is fast enough. */
const minKeys = 1000;
/** Maximum length of the bucket's sequence range. */
const maxSequences = 10_000_000n;
/** Maximum number of deleted sequences to request in one reply. */
const maxDeletedSequences = 2_000_000;
const maxConcurrentRequests = 8;

type SequenceTest = (seq: bigint) => boolean;

/**
 * Returns a test for keys whose latest message on the server is the same as in the backup. A server handles only a few
 * thousand requests per second, so this avoids one for each key. Returns undefined if it would not help or cannot be
 * proven.
 *
 * If the last sequence that both sides have also has the same timestamp, they share their history up to it. Only the
 * server's other messages then have to be read, to find their keys.
 */
async function findUntouchedKeys(
  backup: ArchivedBucket,
  server: ServerBucket,
): Promise<((id: string) => boolean) | undefined> {
  const { table, archive } = backup;
  const { firstSeq, lastSeq, numDeleted } = server.info.state;
  if (backup.bucket.kind !== 'kv' || table.ids.length < minKeys) return undefined;
  if (lastSeq - firstSeq > maxSequences || numDeleted > maxDeletedSequences) return undefined;
  const wasStored = await readStoredSequences(server);
  if (wasStored === undefined) return undefined;
  const isShared = new Uint8Array(Number(lastSeq - firstSeq + 1n));
  let lastShared: { seq: bigint; nanoseconds: bigint } | undefined;
  await readSections(archive.index, archive.bytes, archive.index.sections, ({ seq, nanoseconds }) => {
    if (!wasStored(seq)) return;
    isShared[Number(seq - firstSeq)] = 1;
    lastShared = { seq, nanoseconds };
  });
  const others: bigint[] = [];
  for (let seq = firstSeq; seq <= lastSeq; seq++) {
    if (wasStored(seq) && isShared[Number(seq - firstSeq)] === 0 && others.push(seq) > table.ids.length / 4)
      return undefined;
  }
  const anchor = lastShared && (await server.readNext('>', lastShared.seq));
  if (anchor === undefined || anchor.seq !== lastShared?.seq) return undefined;
  if (parseTimeToNanoseconds(anchor.time) !== lastShared.nanoseconds) return undefined;
  const touched = new Set(
    await inParallel(others, maxConcurrentRequests, async (seq) => (await server.readNext('>', seq))?.subject),
  );
  // A message that was removed before it could be read no longer reveals its key. Limits and purges remove a key's older
  // messages first, so a second listing does.
  const isStored = await readStoredSequences(server);
  if (isStored === undefined) return undefined;
  return (id) => {
    const seq = table.findLatestSequence(id);
    return seq !== undefined && wasStored(seq) && isStored(seq) && !touched.has(server.subjects.subjectOf(id));
  };
}

/** Returns a function that checks whether a message was in the bucket when it was opened, and is still there. */
async function readStoredSequences({ api, info }: ServerBucket): Promise<SequenceTest | undefined> {
  const list = await listDeletedSequences(api, info);
  // The list omits the sequences before the first, so the first sequence is read afterward.
  const { state, created } = await api.streamInfo(info.config.name);
  if (list === undefined || created !== info.created) return undefined;
  const deleted = new Set(list.map(Number));
  const first = state.firstSeq;
  const last = info.state.lastSeq;
  if (first < info.state.firstSeq || last > Number.MAX_SAFE_INTEGER) return undefined;
  return (seq) => seq >= first && seq <= last && !deleted.has(Number(seq));
}
