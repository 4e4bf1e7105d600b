import type { ConnectionSettings } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { assertSameServer, type KnownServer } from './knownServer';
import { ServerWatch } from './serverWatch';

/** The server that an operation works on. */
export interface ServerTarget {
  settings: ConnectionSettings;
  /** Time to wait for an unreachable server to return, in milliseconds. Intended for tests. */
  serverAwayMs?: number;
  /** The server that the operation was planned for. Every new connection is checked against it. */
  server?: KnownServer;
}

/**
 * Runs `work` on a new connection.
 *
 * @throws BackupError `changedMeanwhile`, without running `work`, if the connection does not reach the planned server.
 */
export async function withApi<T>(
  target: ServerTarget,
  signal: AbortSignal,
  work: (api: JetStreamApi) => Promise<T>,
): Promise<T> {
  const watch = await ServerWatch.connect(target, signal, { changes: true });
  try {
    const api = await JetStreamApi.open(watch.connection);
    if (target.server !== undefined) await assertSameServer({ server: target.server }, api);
    return await work(api);
  } finally {
    await watch.close();
  }
}
