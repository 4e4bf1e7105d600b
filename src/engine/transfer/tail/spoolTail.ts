import type { ArchiveEntry } from '../../archive/v2/readEntries';
import { writeArchiveV2 } from '../../archive/write/writeArchiveV2';
import type { ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { BackupError } from '../../errors';
import { apiRequest } from '../../nats/api/apiRequest';
import { readNextRawMessage, type RawMessage } from '../../nats/api/storedMessages';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { readTail } from '../../nats/stream/readTail';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import type { TailTask } from '../threads/transferTasks';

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
export async function spoolTail(
  task: TailTask,
  connection: ServerConnection,
  file: ArchiveSink,
  signal: AbortSignal,
): Promise<ArchiveEntry | undefined> {
  const nextMessage = (from: bigint) => readNextRawMessage(connection, task.stream, from, '>', replyTimeoutMs);
  let last: ArchiveEntry | undefined;
  async function* entries(): AsyncGenerator<ArchiveEntry[], void> {
    for await (const messages of readTail({ ...task, nextMessage }, signal)) {
      const batch = messages.map(toEntry);
      last = batch.at(-1) ?? last;
      yield batch;
    }
  }
  for await (const chunk of writeArchiveV2(entries())) file.write(chunk);
  await assertSameStream(task, connection);
  return last;
}

/**
 * Checks that the stream on the server is still the stream that the snapshot was taken from.
 *
 * @throws BackupError if the stream was deleted or recreated
 */
export async function assertSameStream({ stream, created }: TailTask, connection: ServerConnection): Promise<void> {
  const info = await apiRequest(connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`);
  if (info['created'] === created) return;
  throw new BackupError('changedMeanwhile', 'The stream was recreated during the backup. Back it up again.');
}

function toEntry({ seq, time, subject, headers, body }: RawMessage): ArchiveEntry {
  // The reply is JSON, in which the server writes U+FFFD for bytes that are not UTF-8.
  if (subject.includes('\uFFFD')) {
    const text = `The subject of message ${seq} is not valid UTF-8. Back up the stream while nothing writes to it.`;
    throw new BackupError('notSupported', text);
  }
  return { name: Buffer.from(subject).toString('latin1'), time: parseTimeToNanoseconds(time), seq, headers, body };
}
