import { isBackupError } from '../../errors';
import type { ServerConnection } from '../connection/serverConnection';
import { apiRequest } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { bigintOf, listOf, numberOf, objectOf, textOf } from './replies';

/** The server's `err_code` if there is no message at or above a sequence. */
const noMessageErrorCode = 10037;

/**
 * Counts the messages on each subject of a stream. Servers return up to 100,000 subjects per page, so the counts may be
 * slightly off if the stream changes between pages.
 *
 * @param throwIfCanceled Called before each page. Throws if the run is canceled.
 */
export async function countMessagesBySubject(
  api: JetStreamApi,
  stream: string,
  throwIfCanceled: () => void,
): Promise<Map<string, number>> {
  const totals = new Map<string, number>();
  for (let offset = 0; ;) {
    throwIfCanceled();
    const body = { subjects_filter: '>', ...(offset === 0 ? {} : { offset }) };
    const reply = await apiRequest(
      api.connection,
      ['STREAM', 'INFO', stream],
      `Counting the messages per subject of stream ${stream}`,
      body,
      30_000,
    );
    const page = Object.entries(objectOf(objectOf(reply['state'])['subjects']));
    for (const [subject, total] of page) totals.set(subject, numberOf(total));
    offset += page.length;
    if (page.length === 0 || offset >= numberOf(reply['total'])) return totals;
  }
}

/** Returns whether a stream has messages on a subject. The reply is small regardless of the size of those messages. */
export async function hasSubject(connection: ServerConnection, stream: string, subject: string): Promise<boolean> {
  const operation = `Reading the subjects of stream ${stream}`;
  const reply = await apiRequest(connection, ['STREAM', 'INFO', stream], operation, { subjects_filter: subject });
  return Object.keys(objectOf(objectOf(reply['state'])['subjects'])).length > 0;
}

/** Reads the sequence and time of the first message at or above a sequence. Returns undefined if there is none. */
export async function findFirstMessageFrom(
  api: JetStreamApi,
  stream: string,
  sequence: bigint,
): Promise<{ sequence: bigint; time: string } | undefined> {
  const body = { seq: sequence, next_by_subj: '>' };
  try {
    const reply = await apiRequest(
      api.connection,
      ['STREAM', 'MSG', 'GET', stream],
      `Reading a message of ${stream}`,
      body,
    );
    const message = objectOf(reply['message']);
    return { sequence: bigintOf(message['seq']), time: textOf(message['time']) };
  } catch (error) {
    if (isBackupError(error) && error.serverCode === noMessageErrorCode) return undefined;
    throw error;
  }
}

/** Lists the sequences between a stream's first and last that have no message. */
export async function listDeletedSequences(api: JetStreamApi, stream: string): Promise<bigint[]> {
  const operation = `Reading the deleted sequences of ${stream}`;
  const reply = await apiRequest(
    api.connection,
    ['STREAM', 'INFO', stream],
    operation,
    { deleted_details: true },
    30_000,
  );
  return listOf(objectOf(reply['state'])['deleted']).map(bigintOf);
}
