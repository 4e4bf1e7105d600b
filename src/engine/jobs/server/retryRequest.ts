import { BackupError, toBackupError, type ErrorCode } from '../../errors';
import { isOutOfSpace, serverCodes } from '../../nats/api/apiRequest';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { raceWithAbort, withTimeout } from '../../util/async/abort';
import { retry } from '../../util/async/retry';
import { outageTimeoutsMs } from './outages';

/** Maximum time to keep retrying while the server is reachable. */
const retryTimeoutMs = 60_000;
const retryDelayMs = 500;
const pingTimeoutMs = 2000;

/** Error codes for which a retry would give the same result. */
const nonRetryableCodes = new Set<ErrorCode>([
  'permissionDenied',
  'unauthorized',
  'streamNotFound',
  'cancelled',
  'internal',
]);

/**
 * Retries a request until it succeeds: for up to 60 seconds while the server is reachable, and for up to 5 consecutive
 * seconds while it is not.
 *
 * @param unreachableTimeoutMs Overrides the 5-second limit. A permanently lost connection always ends the retries.
 * @throws BackupError from the last attempt, or `cancelled` as soon as the signal is aborted.
 */
export async function retryRequest<T>(
  connection: ServerConnection,
  description: string,
  signal: AbortSignal,
  sendRequest: () => Promise<T>,
  unreachableTimeoutMs: number = outageTimeoutsMs.request,
): Promise<T> {
  const deadline = performance.now() + retryTimeoutMs;
  let lastPongAt = performance.now();
  const shouldRetry = async (error: unknown) => {
    const { code, serverCode } = toBackupError(error);
    if (
      nonRetryableCodes.has(code) ||
      isOutOfSpace(serverCode) ||
      connection.lostReason !== undefined ||
      signal.aborted
    )
      return false;
    if (await respondsToPing(connection)) lastPongAt = performance.now();
    const now = performance.now();
    return now <= deadline && now - lastPongAt <= unreachableTimeoutMs;
  };
  const reply = retry(sendRequest, { delayMs: retryDelayMs, shouldRetry });
  return await raceWithAbort(reply, signal, description).catch((error: unknown) =>
    Promise.reject(toBackupError(error)),
  );
}

/** Like {@link retryRequest}, but returns a rejection by the server without repeating the request, unless the cluster has no meta leader. */
export async function retryUntilReply(
  connection: ServerConnection,
  description: string,
  signal: AbortSignal,
  sendRequest: () => Promise<unknown>,
): Promise<BackupError | undefined> {
  const toRejection = (thrown: unknown) => {
    const error = toBackupError(thrown);
    if (error.serverCode === undefined || error.serverCode === serverCodes.noMetaLeader) throw error;
    return error;
  };
  return await retryRequest(connection, description, signal, () => sendRequest().then(() => undefined, toRejection));
}

async function respondsToPing(connection: ServerConnection): Promise<boolean> {
  try {
    await withTimeout(
      connection.flush(),
      pingTimeoutMs,
      () => new BackupError('timeout', 'The server is not responding.'),
    );
    return true;
  } catch {
    return false;
  }
}
