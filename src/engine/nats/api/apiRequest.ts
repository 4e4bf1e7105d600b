import { BackupError, toBackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { parseReplyInSlices } from '../../util/json/jsonInSlices';
import { parseReplyJson, stringifyJson } from '../../util/json/losslessJson';
import { toNatsError } from '../connection/requestErrors';
import type { ApiConnection } from '../connection/serverConnection';
import { numberOf, objectOf, textOf } from './replies';

/** The server's `err_code` values that callers handle specifically. */
export const serverCodes = {
  streamNameInUse: 10130,
  notEnabledForAccount: 10039,
  notEnabled: 10076,
  streamExists: 10058,
  streamNotFound: 10059,
  consumerNotFound: 10014,
  /** An update names a consumer that does not exist. */
  consumerDoesNotExist: 10149,
  noMessage: 10037,
  /** A publish expected another last sequence. Servers use the second code if a competing publish is in flight. */
  wrongLastSequence: 10071,
  wrongLastSequenceInFlight: 10164,
  notClustered: 10010,
  restoreFailed: 10062,
  snapshotFailed: 10064,
  noMetaLeader: 10008,
  peerRemapFailed: 10075,
  /** The cluster has too few suitable servers for the replicas. */
  noPeers: 10005,
  /** Among other causes, the server of an unreplicated stream has reached `max_ha_assets`, so the stream cannot be scaled up (2.15+). */
  insufficientResources: 10023,
  /** The subject and the body of a request name different streams. Servers validate the body first. */
  streamMismatch: 10056,
  allPeersOffline: 10118,
  /** All servers of a consumer are offline. */
  consumerOffline: 10119,
  /** The server has the stream but does not load it, for example after a downgrade (2.12+). */
  keptOffline: 10194,
  invalidStreamConfig: 10052,
  ackPendingAboveLimit: 10121,
  batchAboveLimit: 10125,
  subjectsOverlap: 10065,
  maxBytesRequired: 10113,
  maxBytesAboveLimit: 10122,
  noLimitsForTier: 10120,
  accountResourcesExceeded: 10002,
  tooManyConsumers: 10026,
  tooManyConsumerReplicas: 10126,
  consumerReplicasMustMatch: 10134,
  tooManyStreams: 10027,
  insufficientMemory: 10028,
  insufficientStorage: 10047,
} as const;

/** Returns whether an `err_code` means that the server or the account has too little memory or file storage. */
export function isOutOfSpace(serverCode: number | undefined): boolean {
  return serverCode === serverCodes.insufficientStorage || serverCode === serverCodes.insufficientMemory;
}

/** Returns whether an `err_code` can mean that a restore exceeds a limit of the account. */
export function isAccountLimit(serverCode: number | undefined): boolean {
  const names = [
    'maxBytesRequired',
    'maxBytesAboveLimit',
    'noLimitsForTier',
    'accountResourcesExceeded',
    'tooManyStreams',
    'ackPendingAboveLimit',
    'tooManyConsumers',
  ] as const;
  return isOutOfSpace(serverCode) || names.some((name) => serverCodes[name] === serverCode);
}

/** Returns whether an `err_code` means that another stream already has the name. */
export function isNameTaken(serverCode: number | undefined): boolean {
  return serverCode === serverCodes.streamExists || serverCode === serverCodes.streamNameInUse;
}

/**
 * Sends a JetStream API request and parses the reply without losing integer precision. Parsing a long reply, such as a
 * page of a listing, does not block the event loop.
 *
 * @param tokens Subject tokens after the API prefix, such as `STREAM`, `INFO`, `ORDERS`.
 * @param operation Description of the request for error messages, such as `Reading stream ORDERS`.
 * @throws BackupError `timeout`, `connectionLost`, `permissionDenied`, `jetStreamNotEnabled`, `streamNotFound`,
 * `streamExists`, `invalidOption` for an invalid token (nothing is sent), otherwise `serverError`
 */
export async function apiRequest(
  connection: ApiConnection,
  tokens: readonly string[],
  operation: string,
  body?: JsonObject,
  timeoutMs = 5000,
): Promise<JsonObject> {
  const data = await sendRequest(connection, tokens, operation, body, timeoutMs);
  return throwIfErrorReply(await parseLongReply(data, operation), operation);
}

async function parseLongReply({ buffer, byteOffset, length }: Uint8Array, operation: string): Promise<JsonObject> {
  const reply = await parseReplyInSlices(Buffer.from(buffer, byteOffset, length)).catch((cause: unknown) => {
    throw invalidJsonError(operation, cause);
  });
  return objectOf(reply);
}

/**
 * Requests a stored message. Returns undefined if no message matches the query.
 *
 * @throws BackupError as {@link apiRequest}
 */
export async function requestMessage(
  connection: ApiConnection,
  stream: string,
  operation: string,
  query: JsonObject,
  timeoutMs = 5000,
): Promise<JsonObject | undefined> {
  const data = await sendRequest(connection, ['STREAM', 'MSG', 'GET', stream], operation, query, timeoutMs);
  const reply = await parseLongReply(data, operation);
  // A merge requests thousands of missing keys, and creating an error for each would be slow.
  if (objectOf(reply['error'])['err_code'] === serverCodes.noMessage) return undefined;
  return objectOf(throwIfErrorReply(reply, operation)['message']);
}

/**
 * Sends an API request that creates, updates or deletes something. If no reply arrives, the error warns that the change
 * may still have been applied.
 *
 * @throws BackupError as {@link apiRequest}
 */
export async function sendChangeRequest(...request: Parameters<typeof apiRequest>): Promise<JsonObject> {
  try {
    return await apiRequest(...request);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code !== 'timeout' && error.code !== 'connectionLost') throw error;
    const text = `${error.message} The server may still have applied the change, so check before you retry.`;
    throw new BackupError(error.code, text, { cause: error });
  }
}

/** An error reply from the JetStream API, in the server's wording. */
export interface ApiRejection {
  /** The `err_code`, such as 10052. */
  code: number;
  text: string;
}

/**
 * Sends a request that is expected to be rejected, and returns the server's error.
 *
 * @returns Undefined if the reply is not an error.
 * @throws BackupError as {@link apiRequest}, except for error replies
 */
export async function requestExpectingRejection(
  connection: ApiConnection,
  tokens: readonly string[],
  operation: string,
  body: JsonObject,
): Promise<ApiRejection | undefined> {
  const reply = parseReply(await sendRequest(connection, tokens, operation, body, 10_000), operation);
  const error = reply['error'];
  if (error === undefined) return undefined;
  return { code: numberOf(objectOf(error)['err_code']), text: textOf(objectOf(error)['description']) };
}

async function sendRequest(
  connection: ApiConnection,
  tokens: readonly string[],
  operation: string,
  body: JsonObject | undefined,
  timeoutMs: number,
): Promise<Uint8Array> {
  const payload = body === undefined ? '' : stringifyJson(body);
  try {
    return await connection.request(connection.apiSubject(...tokens), payload, timeoutMs);
  } catch (error) {
    throw toNatsError(error, operation, connection.lostReason);
  }
}

/**
 * Parses a reply as JSON.
 *
 * @throws BackupError if the reply contains an `error` or is not JSON
 */
export function readReply(data: Uint8Array, operation: string): JsonObject {
  return throwIfErrorReply(parseReply(data, operation), operation);
}

function throwIfErrorReply(reply: JsonObject, operation: string): JsonObject {
  if (reply['error'] === undefined) return reply;
  throw toServerError(objectOf(reply['error']), operation);
}

const utf8 = new TextDecoder();

function parseReply(data: Uint8Array, operation: string): JsonObject {
  try {
    return objectOf(parseReplyJson(utf8.decode(data)));
  } catch (cause) {
    throw invalidJsonError(operation, cause);
  }
}

function invalidJsonError(operation: string, cause: unknown): BackupError {
  return new BackupError('serverError', `${operation}: the server's reply is not JSON.`, { cause });
}

function toServerError(error: JsonObject, operation: string): BackupError {
  const serverCode = numberOf(error['err_code']);
  const text = textOf(error['description']) || `error ${numberOf(error['code'])}`;
  if (serverCode === serverCodes.restoreFailed) return toRestoreError(text, operation);
  const details = { serverCode, serverText: text };
  if (isNameTaken(serverCode))
    return new BackupError('streamExists', `${operation}: ${text} (${serverCode}).`, details);
  switch (serverCode) {
    case serverCodes.streamNotFound:
      return new BackupError('streamNotFound', `${operation}: the stream does not exist.`, details);
    case serverCodes.noMetaLeader:
      return new BackupError(
        'serverError',
        `${operation}: ${text} (${serverCode}). The cluster or the stream has no leader, probably because too many servers are down.`,
        { ...details, steps: [{ kind: 'assess' }] },
      );
    case serverCodes.notEnabled:
      return new BackupError(
        'jetStreamNotEnabled',
        `${operation}: ${text} (${serverCode}). Enable JetStream on the server.`,
        details,
      );
    case serverCodes.notEnabledForAccount:
      return new BackupError(
        'jetStreamNotEnabled',
        `${operation}: ${text} (${serverCode}). Use an application's account that has JetStream enabled, not the system account.`,
        details,
      );
    default:
      return new BackupError('serverError', `${operation}: ${text} (${serverCode}).`, details);
  }
}

/**
 * Unwraps error 10062, which a server uses for any failure during a restore, including a name conflict. The underlying
 * code is at the end of the description.
 */
function toRestoreError(text: string, operation: string): BackupError {
  const serverCode = Number(/\((\d{5})\)[^()]*$/.exec(text)?.[1] ?? serverCodes.restoreFailed);
  const message = `${operation}: ${text} (${serverCodes.restoreFailed}).`;
  return new BackupError(isNameTaken(serverCode) ? 'streamExists' : 'serverError', message, {
    serverCode,
    serverText: text,
  });
}
