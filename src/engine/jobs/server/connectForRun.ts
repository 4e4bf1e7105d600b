import { toBackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { freeConnectionWait } from '../../nats/connection/accountLimits';
import { connectOrShare, type ShareOptions } from '../../nats/connection/connectOrShare';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { retry } from '../../util/async/retry';

/**
 * Opens the connection that a run uses for API requests and listings. The signal aborts the connection attempt but does
 * not close an established connection, because a canceled run still queries the server's state. The caller must close
 * the connection.
 *
 * @throws BackupError if the connection fails or the attempt is canceled. `connectServer` lists the codes.
 */
export async function connectForRun(
  settings: ConnectionSettings,
  signal: AbortSignal,
  options: Pick<ShareOptions, 'pingIntervalMs' | 'prefersSharing'> = {},
): Promise<ServerConnection> {
  const deadline = performance.now() + freeConnectionWait.timeoutMs;
  return await retry(() => connectOrShare(settings, { ...options, purpose: 'shared', signal, outlivesAbort: true }), {
    delayMs: freeConnectionWait.delayMs,
    shouldRetry: (error) => toBackupError(error).mayBeAtConnectionLimit === true && performance.now() < deadline,
  });
}
