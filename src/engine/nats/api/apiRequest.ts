import { BackupError, toBackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { parseReplyInSlices } from '../../util/json/jsonInSlices';
import { parseReplyJson, stringifyJson } from '../../util/json/losslessJson';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { numberOf, objectOf, textOf } from './replies';

/** The server's err_code that callers tell apart. */
export const serverCodes = {
  streamNameInUse: 10130,
  notEnabledForAccount: 10039,
  notEnabled: 10076,
  streamExists: 10058,
  streamNotFound: 10059,
  consumerNotFound: 10014,
  noMessage: 10037,
  notClustered: 10010,
  restoreFailed: 10062,
  snapshotFailed: 10064,
  noMetaLeader: 10008,
  peerRemapFailed: 10075,
  /** The cluster has too few suitable servers for the replicas. */
  noPeers: 10005,
  /** The subject and the body of a request name different streams. Servers validate the body first. */
  streamMismatch: 10056,
  allPeersOffline: 10118,
  /** The server has the stream but does not load it, for example after a downgrade (2.12+). */
  keptOffline: 10194,
} as const;

/** Whether an err_code says that another stream has the name. */
export function isNameTaken(serverCode: number | undefined): boolean {
  return serverCode === serverCodes.streamExists || serverCode === serverCodes.streamNameInUse;
}

/**
 * Sends one request to the JetStream API and reads its reply without losing an integer. A long one, such as a page of a
 * listing, holds up no other work of the thread.
 *
 * @param tokens of the subject below the API prefix, such as `STREAM`, `INFO`, `ORDERS`
 * @param what the request in words, for the error: `Reading stream ORDERS`
 * @throws BackupError `timeout`, `connectionLost`, `permissionDenied`, `jetStreamNotEnabled`, `streamNotFound`,
 * `streamExists`, `invalidOption` for a token that is none, and then nothing is sent, else `serverError`
 */
export async function apiRequest(
  connection: ServerConnection,
  tokens: readonly string[],
  what: string,
  body?: JsonObject,
  timeoutMs = 5000,
): Promise<JsonObject> {
  const { buffer, byteOffset, length } = await ask(connection, tokens, what, body, timeoutMs);
  const reply = await parseReplyInSlices(Buffer.from(buffer, byteOffset, length)).catch((cause: unknown) => {
    throw notJson(what, cause);
  });
  return withoutError(objectOf(reply), what);
}

/**
 * The same for a request that makes, changes or deletes something: where no answer comes, it may have been done.
 *
 * @throws BackupError as {@link apiRequest}
 */
export async function changeRequest(...request: Parameters<typeof apiRequest>): Promise<JsonObject> {
  try {
    return await apiRequest(...request);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code !== 'timeout' && error.code !== 'connectionLost') throw error;
    const text = `${error.message} The server may have done it all the same: look before you try again.`;
    throw new BackupError(error.code, text, { cause: error });
  }
}

/** An answer that is an error of the JetStream API, as the server words it. */
export interface Refusal {
  /** Its err_code, such as 10052. */
  code: number;
  text: string;
}

/**
 * Sends a request that is expected to be refused, and resolves with the refusal.
 *
 * @returns undefined for an answer without an error
 * @throws BackupError as {@link apiRequest}, but not for what the server answers
 */
export async function refusalOf(
  connection: ServerConnection,
  tokens: readonly string[],
  what: string,
  body: JsonObject,
): Promise<Refusal | undefined> {
  const reply = parseReply(await ask(connection, tokens, what, body, 10_000), what);
  const error = reply['error'];
  if (error === undefined) return undefined;
  return { code: numberOf(objectOf(error)['err_code']), text: textOf(objectOf(error)['description']) };
}

async function ask(
  connection: ServerConnection,
  tokens: readonly string[],
  what: string,
  body: JsonObject | undefined,
  timeoutMs: number,
): Promise<Uint8Array> {
  const payload = body === undefined ? '' : stringifyJson(body);
  try {
    return await connection.request(connection.apiSubject(...tokens), payload, timeoutMs);
  } catch (error) {
    throw toNatsError(error, what, connection.lost);
  }
}

/**
 * A reply's JSON.
 *
 * @throws BackupError for a reply with an `error`, and for one that is not JSON
 */
export function readReply(data: Uint8Array, what: string): JsonObject {
  return withoutError(parseReply(data, what), what);
}

function withoutError(reply: JsonObject, what: string): JsonObject {
  if (reply['error'] === undefined) return reply;
  throw toServerError(objectOf(reply['error']), what);
}

function parseReply(data: Uint8Array, what: string): JsonObject {
  try {
    return objectOf(parseReplyJson(new TextDecoder().decode(data)));
  } catch (cause) {
    throw notJson(what, cause);
  }
}

function notJson(what: string, cause: unknown): BackupError {
  return new BackupError('serverError', `${what}: the server's reply is not JSON.`, { cause });
}

function toServerError(error: JsonObject, what: string): BackupError {
  const serverCode = numberOf(error['err_code']);
  const text = textOf(error['description']) || `error ${numberOf(error['code'])}`;
  if (serverCode === serverCodes.restoreFailed) return failedRestore(text, what);
  const details = { serverCode };
  if (isNameTaken(serverCode)) return new BackupError('streamExists', `${what}: ${text} (${serverCode}).`, details);
  switch (serverCode) {
    case serverCodes.streamNotFound:
      return new BackupError('streamNotFound', `${what}: the server has no such stream.`, details);
    case serverCodes.notEnabled:
    case serverCodes.notEnabledForAccount:
      return new BackupError(
        'jetStreamNotEnabled',
        `${what}: ${text} (${serverCode}). Enable JetStream on the server or for this account.`,
        details,
      );
    default:
      return new BackupError('serverError', `${what}: ${text} (${serverCode}).`, details);
  }
}

/** Under this code a server tells what it met on the way, with the true code at the end of its words: also that the name was taken. */
function failedRestore(text: string, what: string): BackupError {
  const serverCode = Number(/\((\d{5})\)[^()]*$/.exec(text)?.[1] ?? serverCodes.restoreFailed);
  const message = `${what}: ${text} (${serverCodes.restoreFailed}).`;
  return new BackupError(isNameTaken(serverCode) ? 'streamExists' : 'serverError', message, { serverCode });
}
