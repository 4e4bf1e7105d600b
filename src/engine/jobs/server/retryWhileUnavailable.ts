import { toBackupError, type ErrorCode } from '../../errors';
import { serverCodes } from '../../nats/api/apiRequest';
import type { Emit } from '../../progress';
import { retry } from '../../util/async/retry';
import type { ServerTarget } from './withApi';

/** Time to wait for a server to restart, including one that has a lot of data to recover. */
const defaultRestartTimeoutMs = 60_000;
const retryDelayMs = 500;

/** Error codes caused by a server that is unreachable or has just started. */
const transientCodes = new Set<ErrorCode>([
  'connectionRefused',
  'connectionLost',
  'timeout',
  'stalled',
  'jetStreamNotEnabled',
]);

/**
 * Runs an essential operation, and retries it while the server is temporarily unavailable.
 *
 * @param description Description of the operation, phrased so that "as soon as the server responds" completes the sentence.
 * @throws BackupError from the last attempt.
 */
export async function retryWhileUnavailable<T>(
  { serverAwayMs = defaultRestartTimeoutMs }: Pick<ServerTarget, 'serverAwayMs'>,
  description: string,
  emit: Emit,
  work: () => Promise<T>,
): Promise<T> {
  let firstFailureAt: number | undefined;
  const shouldRetry = (thrown: unknown) => {
    const error = toBackupError(thrown);
    const now = performance.now();
    const isTransient = transientCodes.has(error.code) || error.serverCode === serverCodes.noMetaLeader;
    if (!isTransient || now - (firstFailureAt ?? now) > serverAwayMs) return false;
    if (firstFailureAt === undefined) {
      emit({
        kind: 'message',
        level: 'warning',
        text: `${description} as soon as the server responds. ${error.message}`,
      });
    }
    firstFailureAt ??= now;
    return true;
  };
  return await retry(work, { delayMs: retryDelayMs, shouldRetry }).catch((error: unknown) =>
    Promise.reject(toBackupError(error)),
  );
}
