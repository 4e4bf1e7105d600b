import { BackupError } from '../../errors';
import { assertWritable } from '../connection/readOnly';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { isPublishReply } from '../connection/serverRequest';
import type { Subject } from '../connection/subject';
import { readReply } from '../api/apiRequest';
import { bigintOf } from '../api/replies';

const ackTimeoutMs = 15_000;
/** Matches the usual acknowledgment, which a restore receives for each key. */
const plainAck = /^\{"stream":"[^"]*", ?"seq":(\d+)\}$/;
const utf8 = new TextDecoder();

export type Headers = readonly (readonly [name: string, value: string])[];

export interface OutgoingMessage {
  subject: Subject;
  headers: Headers;
  body: Uint8Array;
}

/** Returns the size of a message as `max_payload` and `max_msg_size` count it. */
export function measureMessage(headers: Headers, bodySize: number): number {
  if (headers.length === 0) return bodySize;
  let size = 'NATS/1.0\r\n\r\n'.length + bodySize;
  for (const [name, value] of headers) size += Buffer.byteLength(name) + Buffer.byteLength(value) + ': \r\n'.length;
  return size;
}

/**
 * Returns whether an error of {@link publishToStream} proves that the message was not stored.
 */
export function isPublishRejection(error: BackupError): boolean {
  const { code, serverCode = 0 } = error;
  return serverCode > 0 || hasNoResponders(error) || code === 'permissionDenied' || code === 'readOnlyContext';
}

/** Returns whether {@link publishToStream} failed because no stream received the subject. */
export function hasNoResponders({ cause }: BackupError): boolean {
  return cause instanceof BackupError && cause.code === 'jetStreamNotEnabled';
}

/**
 * Publishes a message and returns the sequence at which a stream stored it.
 *
 * @param describe Returns a description of the write for an error message, such as `Writing key "a"`.
 * @throws BackupError `readOnlyContext`, `permissionDenied`, or `serverError`, `timeout`, `connectionLost`. The message
 * may have been stored unless {@link isPublishRejection} accepts the error.
 */
export async function publishToStream(
  connection: ServerConnection,
  { subject, headers, body }: OutgoingMessage,
  describe: () => string,
): Promise<bigint> {
  assertWritable(connection.settings);
  let ack: Uint8Array;
  try {
    ack = await connection.request(subject, body, ackTimeoutMs, headers, isPublishReply);
  } catch (thrown) {
    const error = toNatsError(thrown, describe(), connection.lostReason);
    if (error.code !== 'jetStreamNotEnabled') throw error;
    const text =
      `${describe()}: no stream receives the subject ${subject}. Check that the stream has a leader. With a JetStream ` +
      'domain or API prefix, this subject must also be routed or imported.';
    throw new BackupError('serverError', text, { cause: error });
  }
  const [, seq] = plainAck.exec(utf8.decode(ack)) ?? [];
  return seq === undefined ? bigintOf(readReply(ack, describe())['seq']) : BigInt(seq);
}
