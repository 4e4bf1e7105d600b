import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { assertSameServer, ServerMismatchError, type KnownServer } from '../../server/knownServer';
import type { Reconnection } from '../../server/reconnection';
import { retryRequest } from '../../server/retryRequest';

/**
 * Returns a `retryRequest` that checks the server's identity around each attempt, and closes a connection to another server.
 *
 * @param reconnection Undefined for the swap of a repair or a replace, which gets no additional wait, and the same check as on its other connections.
 */
export function createCheckedRetry(
  api: JetStreamApi,
  server: KnownServer,
  reconnection: Reconnection | undefined,
): typeof retryRequest {
  return (connection, what, signal, send, timeoutMs) => {
    const check = async () => {
      if (reconnection) return await reconnection.awaitCheckedConnection(what, signal);
      if (!connection.isConnected || connection.info.serverId === api.server.serverId) return;
      await assertSameServer({ server }, api).catch((error: unknown) => {
        if (error instanceof ServerMismatchError) connection.closeWithError(error);
        throw error;
      });
    };
    const attempt = async () => {
      await check();
      const reply = await send();
      await check();
      return reply;
    };
    return retryRequest(connection, what, signal, attempt, timeoutMs);
  };
}
