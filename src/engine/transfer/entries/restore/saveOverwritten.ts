import { createHash, type Hash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { forEachMessage, MessageRecord } from '../../../archive/messages/messageSource';
import { readEntries } from '../../../archive/messages/readEntries';
import { readMessages } from '../../../archive/messages/readSections';
import { EntryWriter } from '../../../archive/write/entryWriter';
import { writeArchiveV2 } from '../../../archive/write/writeArchiveV2';
import { createUndoFolder } from '../../../backupSet/configuration/saveConfigurations';
import { formatSetFolderName, overwrittenMarkerField } from '../../../backupSet/layout/layout';
import { writeBackupJson } from '../../../backupSet/read/backupJson';
import { openArchiveFile, type ArchiveSink } from '../../../backupSet/write/openArchiveFile';
import { flush } from '../../../disk/privateFile';
import { removeHiddenFolder } from '../../../disk/gitIgnore';
import { readOwnFile } from '../../../encryption/encryptedFile';
import { createKeyForFile, type Encryption } from '../../../encryption/fileKeys';
import { requestKeys } from '../../../encryption/keyRequests';
import { BackupError } from '../../../errors';
import type { RawMessage } from '../../../nats/messages/storedMessages';
import { mapLazily, sortBySequence, type LazyList } from '../../../util/lazyList';
import { normalizeTime, parseTimeToNanoseconds } from '../../../util/serverTime';
import { BucketScan, toRawMessage } from '../bucketScan';
import { forEachObject } from '../objectLimits';
import type { LiveRevision } from '../revisions';
import type { ServerBucket } from '../serverBucket';
import { trackProgress, type TaskContext } from '../taskContext';

/** A run of messages in sequence order. `head` is its next message, once the run has been started. */
interface Cursor {
  seq: bigint;
  head?: RawMessage;
  messages: AsyncIterator<RawMessage, void> | Iterator<RawMessage, undefined>;
}

/** Size up to which an object is read ahead, together with others. */
const maxSmallObjectBytes = 256 * 1024;
/** Maximum total size of the objects that are read ahead. */
const maxReadAheadBytes = 32 * 1024 * 1024;

interface SavedRevisions {
  /** Absolute path of the backup. Undefined if all entries have changed. */
  folder?: string;
  /** 1 at the index of each saved revision. The others are no longer the latest on the server. */
  saved: Uint8Array;
}

type OverwrittenRevision = LiveRevision & { id: string };

/**
 * Saves the latest revisions of entries in a new subfolder of `parent`, as the backup of a stream that has nothing else. A
 * safety backup of the whole bucket could take hours and fill the disk, only to protect one value. The folder is not a
 * backup set, so the catalog never mistakes it for a restore point. If encryption is configured, the backup is encrypted
 * and read back with the user's private key.
 *
 * @throws BackupError `fileAccess`, `diskFull`, `archiveMismatch`, `keyRequired`, `cancelled`. The folder is then removed.
 */
export async function saveOverwritten(
  server: ServerBucket,
  revisions: LazyList<OverwrittenRevision>,
  parent: string,
  context: TaskContext,
): Promise<SavedRevisions> {
  const encryption = await chooseEncryption();
  const folder = await createUndoFolder(parent, formatSetFolderName(new Date()));
  let isKept = false;
  try {
    const saved = await writeBackup(server, revisions, folder, encryption, context);
    isKept = saved.includes(1);
    return { ...(isKept && { folder }), saved };
  } finally {
    if (!isKept) await removeHiddenFolder(folder).catch(() => undefined);
  }
}

async function chooseEncryption(): Promise<Encryption | undefined> {
  const recipients = await requestKeys('safetyRecipients');
  if (recipients.length === 0) return undefined;
  const { keys, missingKeyHint } = await requestKeys('identities');
  if (keys.length > 0) return { recipients };
  throw new BackupError('keyRequired', `They would be encrypted, and no private key is available. ${missingKeyHint}`);
}

/** Returns {@link SavedRevisions.saved}. */
async function writeBackup(
  server: ServerBucket,
  revisions: LazyList<OverwrittenRevision>,
  folder: string,
  encryption: Encryption | undefined,
  context: TaskContext,
): Promise<Uint8Array> {
  const { config } = server.info;
  // The messages are spooled, because the writer reads them twice and the server may remove them in between.
  const spool = await openArchiveFile(folder, { key: await createKeyForFile(encryption), shouldHash: false });
  let file: ArchiveSink | undefined;
  try {
    const { saved, last, sha256 } = await spoolMessages(server, revisions, spool, context);
    if (last === undefined) return saved;
    const messages = () => readEntries(readOwnFile(spool.path, spool.key, context.signal));
    file = await openArchiveFile(folder, { key: await createKeyForFile(encryption) });
    const state = await writeArchiveV2({ config, messages, last, consumers: [] }, file.write.bind(file));
    spool.abort();
    const archivePath = join(folder, (await file.finish('v2')).name);
    writeBackupJson(folder, { config, state: { ...state, [overwrittenMarkerField]: true } });
    for (const path of [folder, dirname(folder), dirname(dirname(folder))]) await flush(path, 'folder');
    if ((await hashArchive(archivePath, config.name, context)) === sha256) return saved;
    throw new BackupError('archiveMismatch', `${archivePath} differs from the values on the server. Check the disk.`);
  } finally {
    spool.abort();
    file?.abort();
  }
}

async function spoolMessages(
  server: ServerBucket,
  revisions: LazyList<OverwrittenRevision>,
  spool: ArchiveSink,
  context: TaskContext,
): Promise<{ saved: Uint8Array; last: MessageRecord | undefined; sha256: string }> {
  let total = 0;
  for (const { entry } of revisions) total += entry.size;
  const advance = trackProgress(context, server.info.config.name, 'backup', total);
  const hash = createHash('sha256');
  const saved = new Uint8Array(revisions.length);
  const writer = new EntryWriter((chunk) => spool.write(chunk));
  let last: MessageRecord | undefined;
  for await (const { seq, time, subject, headers, body } of readInSequenceOrder(server, revisions, saved)) {
    advance(body.length);
    last = MessageRecord.from({
      seq,
      nanoseconds: parseTimeToNanoseconds(time),
      subject: Buffer.from(subject),
      headers,
      body,
    });
    hashMessage(hash, last);
    writer.add(last);
  }
  writer.end();
  spool.end();
  return { saved, last, sha256: hash.digest('hex') };
}

/** Verifies an archive, and hashes its messages as a later restore would read them. */
async function hashArchive(archivePath: string, stream: string, context: TaskContext): Promise<string> {
  const { index, bytes } = await context.openArchive({ kind: 'verify', archivePath, stream });
  const hash = createHash('sha256');
  await forEachMessage(readMessages(index, bytes), (message) => hashMessage(hash, message));
  return hash.digest('hex');
}

function hashMessage(hash: Hash, { seq, subject, headers, body }: MessageRecord): void {
  hash
    .update(`${seq} ${subject.length} ${headers.length} ${body.length} `)
    .update(subject)
    .update(headers)
    .update(body);
}

/**
 * Yields the messages of the given revisions and the chunks of their objects in sequence order, as an archive requires.
 */
async function* readInSequenceOrder(
  server: ServerBucket,
  revisions: LazyList<OverwrittenRevision>,
  saved: Uint8Array,
): AsyncGenerator<RawMessage, void> {
  const entries = readUnchanged(server, revisions, saved);
  if (server.bucket.kind === 'kv') return yield* entries;
  const cursors: Cursor[] = [{ seq: 0n, messages: entries }, ...(await openObjects(server, revisions))];
  // The cursor with the lowest sequence is last.
  cursors.sort((a, b) => Number(b.seq - a.seq));
  for (let cursor = cursors.pop(); cursor !== undefined; cursor = cursors.pop()) {
    if (cursor.head !== undefined) yield cursor.head;
    const { done, value: head } = await cursor.messages.next();
    if (done === true) continue;
    const position = cursors.findLastIndex(({ seq }) => seq > head.seq) + 1;
    cursors.splice(position, 0, { seq: head.seq, head, messages: cursor.messages });
  }
}

/**
 * Yields the messages of the revisions that are unchanged in sequence order, and marks them in `saved`. A scan can also yield one that is
 * no longer the latest of its key, whose write then fails its condition.
 */
async function* readUnchanged(
  server: ServerBucket,
  revisions: LazyList<OverwrittenRevision>,
  saved: Uint8Array,
): AsyncGenerator<RawMessage, void> {
  const { order, sequences } = sortBySequence(revisions, ({ entry }) => entry.revision);
  const markIfSame = (index: number, { entry }: LiveRevision, message: RawMessage) =>
    (saved[index] = Number(message.seq === entry.revision && normalizeTime(message.time) === entry.time)) === 1;
  const firstSeq = sequences[order[0]!]!;
  const messages = Math.min(server.info.state.messages, Number(sequences[order.at(-1)!]! - firstSeq) + 1);
  await using scan = await BucketScan.open(server, { firstSeq, messages, keys: order.length });
  let at = 0;
  for (; at < order.length && scan?.isUseful; at++) {
    const revision = revisions.at(order[at]!)!;
    const found = await scan.find(revision.entry.revision);
    const message = found ? toRawMessage(found) : await server.readEntry({ id: revision.id });
    if (message && markIfSame(order[at]!, revision, message)) yield message;
  }
  const rest = order.subarray(at);
  const sorted = mapLazily(rest, (index) => revisions.at(index)!);
  const requests = mapLazily(sorted, ({ id, entry }) => ({ id, expectedBytes: entry.size }));
  for await (const message of server.readEntries(requests))
    if (markIfSame(rest[message.index]!, sorted.at(message.index)!, message)) yield message;
}

/**
 * Returns a cursor for the chunks of each object. The chunks of a large one are requested only once their first sequence is
 * reached, so memory depends on how many uploads overlapped and not on the number of objects.
 */
async function openObjects(server: ServerBucket, revisions: LazyList<OverwrittenRevision>): Promise<Cursor[]> {
  const sizes = new Map<string, number>();
  for (const { object } of revisions) if (object && object.size > 0) sizes.set(object.nuid, object.size);
  let readAheadBytes = 0;
  const open = async ([nuid, size]: [string, number]): Promise<Cursor[]> => {
    const subject = server.subjects.chunkSubjectOf(nuid);
    const isReadAhead = size <= maxSmallObjectBytes && (readAheadBytes += size) <= maxReadAheadBytes;
    const chunks = isReadAhead ? await readChunks(server, subject, size) : undefined;
    const first = chunks === undefined ? await server.readNext(subject, 1n) : chunks[0];
    if (first === undefined) return [];
    return [{ seq: first.seq, messages: chunks?.values() ?? server.readSubject(subject) }];
  };
  return (await forEachObject([...sizes], ([, size]) => size, open)).flat();
}

/** Returns undefined if a damaged object is larger than its metadata records. */
async function readChunks(server: ServerBucket, subject: string, size: number): Promise<RawMessage[] | undefined> {
  const chunks: RawMessage[] = [];
  let bytes = 0;
  for await (const chunk of server.readSubject(subject)) {
    if ((bytes += chunk.body.length) > size) return undefined;
    chunks.push(chunk);
  }
  return chunks;
}
