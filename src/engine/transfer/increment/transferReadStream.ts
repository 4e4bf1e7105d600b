import { lastMessageOf } from '../../archive/write/streamContent';
import { toCheckpointTime } from '../../archive/bytes/sequenceRecorder';
import type { MessageSource } from '../../archive/messages/messageSource';
import { readEntries } from '../../archive/messages/readEntries';
import { selectRanges } from '../../archive/messages/selectRanges';
import { openArchiveFile } from '../../backupSet/write/openArchiveFile';
import { readOwnFile } from '../../encryption/encryptedFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import type { Checkpoint } from '../../model';
import { readNames } from '../../nats/api/pages';
import { estimateBytesAfter, readLiveSequences, type LiveSequences } from '../../nats/messages/readLiveSequences';
import { isBackupConsumerName } from '../../nats/connection/readOnly';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import type { TransferProgress } from '../../progress';
import { clipRanges } from '../../util/sequenceRanges';
import type { ReadStreamTask, ReadStreamTaskResult, StreamArchiveWritten } from '../threads/incrementTasks';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import { assertContinues, Declined, findAnchor } from './findAnchor';
import { scanSequences, shouldScan } from './scanSequences';
import { spoolNewMessages } from './spoolNewMessages';
import { writeStreamArchive } from './writeStreamArchive';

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
      if (error instanceof Declined) return { declinedBecause: error.message };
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
