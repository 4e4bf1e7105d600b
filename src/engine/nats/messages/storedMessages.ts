import { BackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { mostShownOfBody, type StoredMessage } from '../../results/messageResults';
import { readMessageHeaders } from '../../util/messageHeaders';
import { isServerTime } from '../../util/serverTime';
import { requestMessage } from '../api/apiRequest';
import type { JetStreamApi } from '../api/jetstreamApi';
import { bigintOf, textOf } from '../api/replies';
import type { ServerConnection } from '../connection/serverConnection';

/** A stored message with its exact bytes. */
export interface RawMessage {
  seq: bigint;
  /** Timestamp in RFC 3339 format. */
  time: string;
  subject: string;
  headers: Uint8Array;
  body: Uint8Array;
}

/**
 * Reads the first message at or above a sequence whose subject matches, for display.
 *
 * @throws BackupError as `apiRequest`
 */
export async function readNextMessage(
  api: JetStreamApi,
  stream: string,
  from: bigint,
  subject = '>',
  maxBodyBytes = mostShownOfBody,
): Promise<StoredMessage | undefined> {
  const message = await readNextRawMessage(api.connection, stream, from, subject);
  if (message === undefined) return undefined;
  const { headers, body } = message;
  // Copy the prefix so that the rest of a large body can be freed.
  const truncatedBody = new Uint8Array(body.subarray(0, maxBodyBytes));
  return { ...message, headers: readMessageHeaders(headers), body: truncatedBody, bodySize: body.length };
}

/**
 * Reads the first message at or above a sequence whose subject matches.
 *
 * @param subject may contain the wildcards `*` and `>`
 * @returns undefined if there is none
 * @throws BackupError as `apiRequest`
 */
export async function readNextRawMessage(
  connection: ServerConnection,
  stream: string,
  from: bigint,
  subject: string,
  timeoutMs?: number,
): Promise<RawMessage | undefined> {
  // The server treats sequence 0 as a request without a sequence.
  const seq = from > 0n ? from : 1n;
  const operation = `Reading messages of stream ${stream}`;
  const reply = await requestMessage(connection, stream, operation, { seq, next_by_subj: subject }, timeoutMs);
  if (reply === undefined) return undefined;
  const message = toRawMessage(reply);
  // A lower sequence would send the caller's search into an endless loop.
  if (message.seq >= seq && isServerTime(message.time)) return message;
  throw new BackupError('serverError', `${operation}: the reply is not a valid message at or after sequence ${seq}.`);
}

/**
 * Reads the last message on a subject.
 *
 * @returns undefined if there is none
 * @throws BackupError as `apiRequest`
 */
export async function readLastRawMessage(
  connection: ServerConnection,
  stream: string,
  subject: string,
  timeoutMs?: number,
): Promise<RawMessage | undefined> {
  const operation = `Reading messages of stream ${stream}`;
  const reply = await requestMessage(connection, stream, operation, { last_by_subj: subject }, timeoutMs);
  if (reply === undefined) return undefined;
  const message = toRawMessage(reply);
  if (message.seq > 0n && isServerTime(message.time)) return message;
  throw new BackupError('serverError', `${operation}: the reply is not a valid message.`);
}

function toRawMessage(message: JsonObject): RawMessage {
  return {
    seq: bigintOf(message['seq']),
    time: textOf(message['time']),
    subject: textOf(message['subject']),
    headers: Buffer.from(textOf(message['hdrs']), 'base64'),
    body: Buffer.from(textOf(message['data']), 'base64'),
  };
}
