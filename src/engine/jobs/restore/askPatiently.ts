import { BackupError, toBackupError, type ErrorCode } from '../../errors';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { untilAborted } from '../../util/abort';
import { withTimeout } from '../../util/withTimeout';

/** Maximum time to keep retrying while the server is reachable. */
const askForMs = 60_000;
/** Default time to wait for an unreachable server. */
const usuallyAwayMs = 5_000;
const pauseMs = 500;
const pongWithinMs = 2000;

/** Error codes for which a retry would give the same result. */
const final = new Set<ErrorCode>(['permissionDenied', 'unauthorized', 'streamNotFound', 'cancelled', 'internal']);

/**
 * Retries a request until it succeeds: for up to 60 seconds while the server is reachable, and for up to 5 consecutive
 * seconds while it is not.
 *
 * @param awayForMs Overrides the 5-second limit. A permanently lost connection always ends the retries.
 * @throws BackupError from the last attempt, or `cancelled` as soon as the signal is aborted.
 */
export async function askPatiently<T>(
  connection: ServerConnection,
  what: string,
  signal: AbortSignal,
  ask: () => Promise<T>,
  awayForMs = usuallyAwayMs,
): Promise<T> {
  const deadline = performance.now() + askForMs;
  let heard = performance.now();
  const answered = async () => {
    for (;;) {
      try {
        return await ask();
      } catch (thrown) {
        const error = toBackupError(thrown);
        if (final.has(error.code) || connection.lost !== undefined || signal.aborted) throw error;
        if (await answersPing(connection)) heard = performance.now();
        const now = performance.now();
        if (now > deadline || now - heard > awayForMs) throw error;
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    }
  };
  return await untilAborted(answered(), signal, what);
}

async function answersPing(connection: ServerConnection): Promise<boolean> {
  try {
    await withTimeout(
      connection.flush(),
      pongWithinMs,
      () => new BackupError('timeout', 'The server is not responding.'),
    );
    return true;
  } catch {
    return false;
  }
}
