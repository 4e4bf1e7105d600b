import type { ConnectionSettings } from '../../model';
import type { ServerConnection } from '../../nats/connection/serverConnection';

/** Maximum idle time of a connection that is used again. After a longer wait, a new one shows whether the server is still up. */
const idleTimeoutMs = 1000;

interface IdleConnection {
  connection: ServerConnection;
  timer: NodeJS.Timeout;
}

/** The idle connections of each call of {@link reuseConnections}, by the settings object that it has created. */
const pools = new WeakMap<ConnectionSettings, Set<IdleConnection>>();

/**
 * Runs `body` with a copy of the settings whose connections pass from one step to the next. A swap has about fifteen steps. A
 * connection has one user at a time, so a step that is canceled or times out can still close its own.
 */
export async function reuseConnections<T>(
  settings: ConnectionSettings,
  body: (settings: ConnectionSettings) => Promise<T>,
): Promise<T> {
  if (pools.has(settings)) return await body(settings);
  const copy = { ...settings };
  const pool = new Set<IdleConnection>();
  pools.set(copy, pool);
  try {
    return await body(copy);
  } finally {
    pools.delete(copy);
    await Promise.all([...pool].map((idle) => take(pool, idle).close()));
  }
}

/** Returns an idle connection, if there is one. The caller must release it. */
export function takeIdleConnection(settings: ConnectionSettings): ServerConnection | undefined {
  const pool = pools.get(settings);
  const idle = pool && [...pool].findLast(({ connection }) => connection.isReusable);
  return idle && take(pool, idle);
}

/** Keeps a connection for the next step if its settings allow that, and closes it otherwise. */
export async function releaseConnection(connection: ServerConnection): Promise<void> {
  const pool = pools.get(connection.settings);
  if (pool === undefined || !connection.isReusable) return await connection.close();
  const idle: IdleConnection = { connection, timer: setTimeout(() => void take(pool, idle).close(), idleTimeoutMs) };
  pool.add(idle);
}

function take(pool: Set<IdleConnection>, idle: IdleConnection): ServerConnection {
  pool.delete(idle);
  clearTimeout(idle.timer);
  return idle.connection;
}
