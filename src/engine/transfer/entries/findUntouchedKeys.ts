import { readSections } from '../../archive/messages/readSections';
import { listDeletedSequences } from '../../nats/api/streamDetails';
import { inParallel } from '../../util/async/inParallel';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import type { ArchivedBucket } from './archivedBucket';
import type { ServerBucket } from './serverBucket';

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
export async function findUntouchedKeys(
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
