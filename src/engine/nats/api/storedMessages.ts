import { BackupError, isBackupError } from '../../errors';
import { mostShownOfBody, type StoredMessage } from '../../messageResults';
import type { JsonObject } from '../../model';
import { readMessageHeaders } from '../../util/messageHeaders';
import { isServerTime } from '../../util/serverTime';
import { apiRequest, serverCodes } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { bigintOf, objectOf, textOf } from './replies';

/**
 * The first message from a sequence on whose subject matches.
 *
 * @param subject with `*` and `>` for any
 * @returns undefined where there is none
 * @throws BackupError as `apiRequest`
 */
export async function nextMessage(
  api: JetStreamApi,
  stream: string,
  from: bigint,
  subject = '>',
  mostOfBody = mostShownOfBody,
): Promise<StoredMessage | undefined> {
  // No server has a message 0, and one asked for it takes the request for one without a sequence.
  const seq = from > 0n ? from : 1n;
  try {
    const tokens = ['STREAM', 'MSG', 'GET', stream];
    const reply = await apiRequest(api.connection, tokens, `Reading messages of stream ${stream}`, {
      seq,
      next_by_subj: subject,
    });
    const message = toStoredMessage(objectOf(reply['message']), mostOfBody);
    // A search that is led backwards would never end.
    if (message.seq >= seq && isServerTime(message.time)) return message;
    throw new BackupError(
      'serverError',
      `Reading messages of stream ${stream}: the reply is no message from ${seq} on.`,
    );
  } catch (error) {
    if (isBackupError(error) && error.serverCode === serverCodes.noMessage) return undefined;
    throw error;
  }
}

function toStoredMessage(message: JsonObject, mostOfBody: number): StoredMessage {
  const body = Buffer.from(textOf(message['data']), 'base64');
  return {
    seq: bigintOf(message['seq']),
    time: textOf(message['time']),
    subject: textOf(message['subject']),
    headers: readMessageHeaders(Buffer.from(textOf(message['hdrs']), 'base64')),
    // A copy, so that the whole of a large one is not kept.
    body: new Uint8Array(body.subarray(0, mostOfBody)),
    bodySize: body.length,
  };
}
