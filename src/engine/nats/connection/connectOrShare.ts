import { toBackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { throwIfAborted } from '../../util/async/abort';
import { poll } from '../../util/async/retry';
import { freeConnectionWait } from './accountLimits';
import { cancelOnAbort, connectServer, type ConnectOptions } from './connect';
import type { ServerConnection } from './serverConnection';

export interface ShareOptions extends Omit<ConnectOptions, 'onStatus'> {
  /** Whether to share a connection with the same settings object, which an enclosing step has opened, even below the limit. */
  prefersSharing?: boolean;
}

/** The open connections of one purpose and context. */
interface Group {
  connections: Set<ServerConnection>;
  isAtLimit: boolean;
}

/** The groups of this thread. Each ends with its last connection. */
const groups = new Map<string, Group>();

/**
 * Opens a connection for a step of an operation. Once the server has refused one because of its limit, steps share a
 * client that this thread already has. A thread that keeps one connection open therefore always gets another.
 *
 * @throws BackupError as {@link connectServer}
 */
export async function connectOrShare(settings: ConnectionSettings, options: ShareOptions): Promise<ServerConnection> {
  const key = keyOf(settings, options.purpose);
  if (isReconnectingAtLimit(key)) await awaitReconnection(key, options.signal);
  try {
    return register(key, share(key, settings, options) ?? (await connectServer(settings, options)));
  } catch (error) {
    if (toBackupError(error).mayBeAtConnectionLimit) recordConnectionLimit(settings, options.purpose);
    const shared = share(key, settings, options);
    if (shared === undefined) throw error;
    return register(key, shared);
  }
}

/** Makes the steps of this thread share their connections, which leaves the free ones to other threads and clients. */
export function recordConnectionLimit(settings: ConnectionSettings, purpose: ConnectOptions['purpose']): void {
  const group = groups.get(keyOf(settings, purpose));
  if (group !== undefined) group.isAtLimit = true;
}

function isReconnectingAtLimit(key: string): boolean {
  const group = groups.get(key);
  return group?.isAtLimit === true && ![...group.connections].some(({ isConnected }) => isConnected);
}

/** Lets the clients of this thread reconnect first. A new one would take the place of one of them, whose steps would then fail. */
async function awaitReconnection(key: string, signal: AbortSignal | undefined): Promise<void> {
  const deadline = performance.now() + freeConnectionWait.timeoutMs;
  await poll(() => Promise.resolve(isReconnectingAtLimit(key)), {
    delayMs: freeConnectionWait.delayMs,
    isDone: (isReconnecting) => !isReconnecting || signal?.aborted === true || performance.now() > deadline,
  });
}

function share(key: string, settings: ConnectionSettings, options: ShareOptions): ServerConnection | undefined {
  throwIfAborted(options.signal, 'The operation');
  const { connections = [], isAtLimit = false } = groups.get(key) ?? {};
  const lender = [...connections].find(
    (each) => each.isConnected && (isAtLimit || (options.prefersSharing === true && each.settings === settings)),
  );
  return lender && cancelOnAbort(lender.share(settings), options);
}

function register(key: string, connection: ServerConnection): ServerConnection {
  const group = groups.get(key) ?? { connections: new Set(), isAtLimit: false };
  groups.set(key, group);
  group.connections.add(connection);
  connection.onClosed(() => {
    group.connections.delete(connection);
    if (group.connections.size === 0) groups.delete(key);
  });
  return connection;
}

function keyOf(settings: ConnectionSettings, purpose: ConnectOptions['purpose']): string {
  const { context, servers, webSocketPaths, socksProxy, credentials, tls, inboxPrefix } = settings;
  return JSON.stringify([purpose, context, servers, webSocketPaths, socksProxy, credentials, tls, inboxPrefix]);
}
