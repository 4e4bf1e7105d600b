import { MessageRecord } from '../../archive/messages/messageRecord';
import { EntryWriter } from '../../archive/write/entryWriter';
import type { ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { BackupError } from '../../errors';
import { apiRequest } from '../../nats/api/apiRequest';
import { readNextRawMessage, type RawMessage } from '../../nats/messages/storedMessages';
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
): Promise<MessageRecord | undefined> {
  const nextMessage = (from: bigint) => readNextRawMessage(connection, task.stream, from, '>', replyTimeoutMs);
  let last: MessageRecord | undefined;
  const writer = new EntryWriter((chunk) => file.write(chunk));
  for await (const messages of readTail({ ...task, nextMessage }, signal)) {
    for (const message of messages) writer.add((last = toRecord(message)));
  }
  writer.end();
  file.end();
  await assertNotRecreated(task, connection);
  return last;
}

/**
 * Checks that the stream on the server is still the stream that the snapshot was taken from.
 *
 * @throws BackupError if the stream was deleted or recreated
 */
export async function assertNotRecreated({ stream, created }: TailTask, connection: ServerConnection): Promise<void> {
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
