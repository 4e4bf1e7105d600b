import { isCountInDoubt } from '../../archive/bytes/entryTally';
import { buildOutline } from '../../archive/bytes/outlineBuilder';
import { toCheckpointTime } from '../../archive/bytes/sequenceRecorder';
import { selectRanges, type MessageSource } from '../../archive/messages/messageSource';
import { readEntries } from '../../archive/messages/readEntries';
import { createArchiveVerifier } from '../../archive/open';
import { lastMessageOf } from '../../archive/write/streamContent';
import { writeArchiveV2 } from '../../archive/write/writeArchiveV2';
import { incrementJsonName } from '../../backupSet/layout/layout';
import { writeBackupJson } from '../../backupSet/read/backupJson';
import { openArchiveFile } from '../../backupSet/write/openArchiveFile';
import { readOwnFile } from '../../encryption/encryptedFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import { toSavedConfig } from '../../config/fields/marks';
import { BackupError } from '../../errors';
import type { ArchiveSummary, Checkpoint, StoredSequences } from '../../model';
import { readNames } from '../../nats/api/pages';
import { isBackupConsumerName } from '../../nats/connection/readOnly';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { estimateBytesAfter, readLiveSequences, type LiveSequences } from '../../nats/messages/readLiveSequences';
import type { TransferProgress } from '../../progress';
import { clipRanges, containsRange, countSequences } from '../../util/sequenceRanges';
import type { ReadStreamTask, ReadStreamTaskResult, StreamArchiveWritten } from '../threads/incrementTasks';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import { assertContinues, Declined, findAnchor } from './findAnchor';
import { scanSequences, shouldScan } from './scanSequences';
import { spoolNewMessages, type Moment } from './spoolNewMessages';

type Emit = (progress: TransferProgress) => void;

/**
 * Writes an increment, or a full archive of a stream that the server cannot snapshot.
 *
 * @throws BackupError, in which case the caller must remove the folder's contents
 */
export async function transferReadStream(
  task: ReadStreamTask,
  connections: TransferConnectionPool,
  emit: Emit,
  signal: AbortSignal,
): Promise<ReadStreamTaskResult> {
  return await connections.use(task.settings, signal, (connection) =>
    readStream(task, connection, emit, signal).catch((error: unknown) => {
      if (error instanceof Declined) return { declinedBecause: error.message, replacing: error.replacing };
      throw error;
    }),
  );
}

async function readStream(
  task: ReadStreamTask,
  connection: ServerConnection,
  emit: Emit,
  signal: AbortSignal,
): Promise<StreamArchiveWritten> {
  const { stream, parent, folder, encryption } = task;
  const listed = await readLiveSequences(connection, stream);
  // The stream may have been replaced since it was listed.
  if ((listed.config.retention ?? 'limits') !== 'limits')
    throw new Declined('The stream does not have limits retention.');
  if (task.expectsNoConsumers && listed.state.consumerCount > 0 && (await hasConsumers(connection, stream)))
    throw new Declined('A consumer was created during the backup.');
  if (parent !== undefined) assertContinues(parent, listed, 0);
  const scanned =
    parent && shouldScan(task, listed) ? await scanSequences({ connection, previous: listed, signal }) : undefined;
  const initial = scanned ?? listed;
  const anchor = parent && findAnchor(parent, { ...initial, ranges: scanned?.found ?? listed.ranges });
  const after = anchor?.[0] ?? 0;
  if (anchor !== undefined && initial.ranges !== undefined && endsWith(initial, anchor)) {
    const moment = { ...initial, ranges: initial.ranges, takenAt: new Date().toISOString() };
    return await writeStreamArchive(task, moment, after, async function* () {});
  }
  const file = await openArchiveFile(folder, { key: await createKeyForFile(encryption), shouldHash: false });
  try {
    const total = estimateBytesAfter(initial.state, BigInt(after));
    const onProgress = (bytes: number) =>
      emit({ stream, phase: 'backup', bytes, total, archiveBytes: file.bytes, chunks: 0 });
    const moment = await spoolNewMessages({
      task,
      connection,
      initial,
      isScanned: scanned !== undefined,
      anchor,
      file,
      onProgress,
      signal,
    });
    const ranges = clipRanges(moment.ranges, after + 1);
    const messages: MessageSource = () => selectRanges(readEntries(readOwnFile(file.path, file.key, signal)), ranges);
    return await writeStreamArchive(task, moment, after, messages);
  } finally {
    file.abort();
  }
}

/** Returns whether a stream has a consumer other than the temporary consumers of backups. */
async function hasConsumers(connection: ServerConnection, stream: string): Promise<boolean> {
  const what = `Listing the consumers of stream ${stream}`;
  const { names } = await readNames(connection, { tokens: ['CONSUMER', 'NAMES', stream], list: 'consumers', what });
  return ![...names].every(isBackupConsumerName);
}

/** Returns whether the anchor is the stream's last message, so that no consumer is needed to check it. */
function endsWith({ state }: LiveSequences, [seq, time]: Checkpoint): boolean {
  const last = lastMessageOf(state);
  return last.seq === BigInt(seq) && toCheckpointTime(Number(last.nanoseconds)) === time;
}

/** Maximum number of checkpoints of an increment. The newest ones are kept. */
const maxCheckpoints = 64;

/**
 * Writes and verifies the archive and the JSON file of a stream that was read through a consumer.
 *
 * @param messages The messages of the moment above the sequence `after`.
 * @throws Declined; BackupError `diskFull`, `fileAccess`
 */
export async function writeStreamArchive(
  task: ReadStreamTask,
  moment: Moment,
  after: number,
  messages: MessageSource,
): Promise<StreamArchiveWritten> {
  const { stream, folder, parent, consumers } = task;
  const { created, takenAt } = moment;
  const last = lastMessageOf(moment.state);
  const ahead = consumers.find(({ state: { delivered } }) => delivered.consumer > 0n && delivered.stream > last.seq);
  if (ahead !== undefined) throw new Declined(`Consumer ${ahead.name} is ahead of the stream.`);
  // An increment has no other source for the byte count. Server 2.9.10 seems to let it wrap below zero after purges.
  if (parent !== undefined && !Number.isSafeInteger(moment.state.bytes))
    throw new Declined('The server reports an invalid size for the stream.');
  const config = toSavedConfig(moment.config, task.keepsRestoreMark);
  const earlierEntries = parent?.entries && {
    entries: parent.entries,
    ranges: clipRanges(moment.ranges, 0, after),
    keepsHistory: config.max_msgs_per_subject !== 1,
  };
  const verifier = createArchiveVerifier({ stream, earlierEntries, recordsSequences: task.recordsSequences });
  const file = await openArchiveFile(folder, { key: await createKeyForFile(task.encryption), shouldFlush: false });
  try {
    const archiveState = await writeArchiveV2({ config, messages, last, consumers }, (bytes) => {
      verifier.write(bytes);
      file.write(bytes);
    });
    const summary = { ...verifier.end(), outline: buildOutline(moment.ranges) };
    const expectedCount = countSequences(clipRanges(moment.ranges, after + 1));
    if (summary.messages !== expectedCount) {
      const text = `The archive of stream ${stream} has ${summary.messages} instead of ${expectedCount} messages.`;
      throw new BackupError('internal', text);
    }
    if (summary.entries !== undefined && isCountInDoubt(summary.entries))
      throw new Declined('Many entries of the bucket were deleted, and only a full backup can count the rest.');
    const state = parent === undefined ? archiveState : { ...moment.stateJson, consumer_count: consumers.length };
    const json =
      parent === undefined
        ? { sequences: summary.sequences }
        : { sequences: continueSequences(parent, moment, after, summary), name: incrementJsonName };
    const files = [
      await file.finish(parent === undefined ? 'v2' : 'increment'),
      writeBackupJson(folder, { config, state }, { ...json, shouldFlush: false }),
    ];
    return { summary, after, config, state, created, takenAt, files };
  } finally {
    file.abort();
  }
}

function continueSequences(
  parent: StoredSequences,
  { ranges }: Moment,
  after: number,
  { sequences, entries }: ArchiveSummary,
): StoredSequences {
  const inherited = parent.checkpoints.filter(([seq]) => seq <= after && containsRange(ranges, seq));
  return {
    ranges,
    checkpoints: [...inherited, ...(sequences?.checkpoints ?? [])].slice(-maxCheckpoints),
    ...(entries && { entries }),
  };
}
