import { mergeMessages } from '../../archive/merge/mergeMessages';
import { reconcileObjects } from '../../archive/merge/reconcileObjects';
import { filterMessages, MessageRecord, type MessageSource } from '../../archive/messages/messageSource';
import { readEntries } from '../../archive/messages/readEntries';
import { EntryWriter } from '../../archive/write/entryWriter';
import { ContentTally } from '../../archive/write/streamContent';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { readOwnFile } from '../../encryption/encryptedFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import { BackupError } from '../../errors';
import type { JsonObject, StreamConfig } from '../../model';
import { apiRequest } from '../../nats/api/apiRequest';
import { hasSubject } from '../../nats/api/streamDetails';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { readNextRawMessage, type RawMessage } from '../../nats/messages/storedMessages';
import { readTail, type TailRequest } from '../../nats/stream/readTail';
import { readBatchPlace, readOpenBatch } from '../../util/atomicBatch';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import { countOf } from '../../util/text/format';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import type { SnapshotRewriteResult, TailTask } from '../threads/transferTasks';
import { replaceSnapshot, rewriteSnapshot, type RewrittenSnapshot } from './rewriteSnapshot';

/**
 * Adds the messages that were published after a V2 snapshot to its archive.
 *
 * @throws BackupError as {@link replaceSnapshot}
 */
export async function appendTail(
  task: TailTask,
  connections: TransferConnectionPool,
  signal: AbortSignal,
): Promise<SnapshotRewriteResult> {
  return await replaceSnapshot(task, signal, () =>
    connections.use(task.settings, signal, (connection) => buildMergedArchive(task, connection, signal)),
  );
}

/**
 * Builds a temporary archive that merges the snapshot with the messages published after it. Returns undefined if there
 * are no such messages.
 */
async function buildMergedArchive(
  task: TailTask,
  connection: ServerConnection,
  signal: AbortSignal,
): Promise<RewrittenSnapshot | undefined> {
  const spool = await openArchiveFile(task.folder, { key: await createKeyForFile(task.encryption), shouldHash: false });
  try {
    const last = await spoolTail(task, connection, spool, signal);
    if (last === undefined) return undefined;
    const readOriginalEntries = () => readEntries(readOwnFile(task.archivePath, task.key, signal));
    const snapshot: MessageSource = () => filterMessages(readOriginalEntries(), ({ seq }) => seq > 0n);
    const tail: MessageSource = () => readEntries(readOwnFile(spool.path, spool.key, signal));
    const merged = await mergeMessages(task.config, snapshot, tail);
    const messages = task.stream.startsWith('OBJ_')
      ? await reconcileAndCheckObjects(task, connection, merged, tail)
      : merged;
    const tally = new ContentTally({ last, consumers: [] }, task.config.storage);
    for await (const batch of messages()) tally.add(batch);
    const measuredState = tally.buildState();
    assertWithinLimits(task.config, measuredState);
    return await rewriteSnapshot(task, readOriginalEntries(), messages(), measuredState);
  } finally {
    spool.abort();
  }
}

/**
 * Checks the merged archive against the stream's limits. The merge cannot detect messages that were consumed or deleted
 * after the server had read them. If those messages push the archive above a limit, a restore drops the oldest
 * messages, which is correct only for a stream with limits retention that discards old messages.
 */
function assertWithinLimits(config: StreamConfig, state: JsonObject): void {
  if ((config.retention ?? 'limits') === 'limits' && config['discard'] !== 'new') return;
  for (const [limit, total] of [
    ['max_msgs', 'messages'],
    ['max_bytes', 'bytes'],
  ] as const) {
    const max = Number(config[limit] ?? -1);
    if (max <= 0 || Number(state[total]) <= max) continue;
    throw new BackupError(
      'limitExceeded',
      `The archive would exceed the stream's ${limit}. Raise that limit or back up at a quieter time.`,
    );
  }
}

async function reconcileAndCheckObjects(
  task: TailTask,
  connection: ServerConnection,
  merged: MessageSource,
  tail: MessageSource,
): Promise<MessageSource> {
  const isOnServer = (subject: string): Promise<boolean> => hasSubject(connection, task.stream, subject);
  const { messages, inconsistent } = await reconcileObjects(merged, tail, isOnServer);
  await assertSameStream(task, connection);
  if (inconsistent.length === 0) return messages;
  const text =
    `The chunks of ${countOf(inconsistent.length, 'changed object')} do not match the object metadata ` +
    `(first affected object: ${JSON.stringify(inconsistent[0])}). Back up the stream again.`;
  throw new BackupError('archiveMismatch', text);
}

/**
 * Timeout for the reply to a message request. It is long because requests are sent in batches, and a reply may be
 * queued behind all other replies of its batch.
 */
const replyTimeoutMs = 30_000;

/**
 * Writes the messages that follow a snapshot to a scratch file, as V2 entries.
 *
 * @returns the last message, or undefined if there is none
 */
async function spoolTail(
  task: TailTask,
  connection: ServerConnection,
  file: ArchiveSink,
  signal: AbortSignal,
): Promise<MessageRecord | undefined> {
  let last: MessageRecord | undefined;
  const writer = new EntryWriter((chunk) => file.write(chunk));
  const nextMessage = (from: bigint) => readNextRawMessage(connection, task.stream, from, '>', replyTimeoutMs);
  const read = task.shouldCatchUp ? readUntilCaughtUp : readRestOfBatch;
  for await (const message of read({ ...task, nextMessage }, signal)) writer.add((last = toRecord(message)));
  writer.end();
  file.end();
  await assertSameStream(task, connection);
  return last;
}

/** Reads to the end of the stream. Replies can be out of order, so that end may have been reported inside an atomic batch. */
async function* readUntilCaughtUp(request: TailRequest, signal: AbortSignal): AsyncGenerator<RawMessage> {
  for (let { after } = request; ;) {
    let last: RawMessage | undefined;
    for await (const messages of readTail({ ...request, after }, signal)) {
      yield* messages;
      last = messages.at(-1) ?? last;
    }
    if (last === undefined || readOpenBatch(last.headers) === undefined) return;
    after = last.seq;
  }
}

/** Reads the messages that continue the snapshot's last batch. There are none if the stream itself lacks the rest of it. */
async function* readRestOfBatch(
  request: TailRequest & Pick<TailTask, 'openBatch'>,
  signal: AbortSignal,
): AsyncGenerator<RawMessage> {
  let previous = request.openBatch;
  for await (const messages of readTail(request, signal)) {
    for (const message of messages) {
      const place = readBatchPlace(message.headers);
      if (place === undefined || place.id !== previous?.id || place.position <= previous.position) return;
      yield message;
      if (place.isLast) return;
      previous = place;
    }
  }
}

/**
 * Checks that the stream on the server is still the stream that the snapshot was taken from.
 *
 * @throws BackupError if the stream was deleted or recreated
 */
async function assertSameStream({ stream, created }: TailTask, connection: ServerConnection): Promise<void> {
  const info = await apiRequest(connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`);
  if (info['created'] === created) return;
  throw new BackupError('changedMeanwhile', 'The stream was recreated during the backup. Back it up again.');
}

function toRecord({ seq, time, subject, headers, body }: RawMessage): MessageRecord {
  // The reply is JSON, in which the server writes U+FFFD for bytes that are not UTF-8.
  if (subject.includes('\uFFFD')) {
    const text = `The subject of message ${seq} is not valid UTF-8. Back up the stream while nothing writes to it.`;
    throw new BackupError('notSupported', text);
  }
  return MessageRecord.from({
    seq,
    nanoseconds: parseTimeToNanoseconds(time),
    subject: Buffer.from(subject),
    headers,
    body,
  });
}
