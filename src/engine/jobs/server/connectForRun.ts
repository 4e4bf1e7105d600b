import type { ConnectionSettings } from '../../model';
import { connectServer, type ConnectOptions } from '../../nats/connection/connect';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { onAbort } from '../../util/async/abort';

/**
 * Opens the connection that a run uses for API requests and listings. The signal aborts the connection attempt but does
 * not close an established connection, because a canceled run still queries the server's state. The caller must close
 * the connection.
 *
 * @throws BackupError if the connection fails or the attempt is canceled. {@link connectServer} lists the codes.
 */
export async function connectForRun(
  settings: ConnectionSettings,
  signal: AbortSignal,
  options: Pick<ConnectOptions, 'pingIntervalMs'> = {},
): Promise<ServerConnection> {
  const attempt = new AbortController();
  const removeAbortListener = onAbort(signal, () => attempt.abort());
  try {
    return await connectServer(settings, { ...options, purpose: 'shared', signal: attempt.signal });
  } finally {
    removeAbortListener();
  }
}
