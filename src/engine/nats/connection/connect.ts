import type { BackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { rememberSecrets } from '../../redact';
import { onAbort, throwIfAborted } from '../../util/async/abort';
import { ClientLink } from './clientLink';
import { toAllServersFailedError, toConnectError } from './connectErrors';
import { enableReconnect } from './enableReconnect';
import { lastAddressOf, recordLastAddress } from './lastAddress';
import { renewCredentials } from './renewCredentials';
import { ServerConnection, type ConnectionStatus } from './serverConnection';
import type { DialOptions } from './serverTransport';
import { parseSubjectPrefixes } from './subject';

/**
 * The purpose of a connection. A `shared` connection serves the tree view, reconnects indefinitely, and detects a dead
 * connection within 45 s. A `transfer` connection never reconnects, because chunks could be lost, and detects a dead
 * connection within 30 s.
 */
type ConnectionPurpose = 'shared' | 'transfer';

/** Default name of this product's connections in the server's lists. */
export const clientName = 'JetStream Backup';

export interface ConnectOptions {
  purpose: ConnectionPurpose;
  /** Client name shown in the server's connection lists. */
  name?: string;
  /** Connect timeout for each server of the context, in milliseconds. Default: 5000, as in the NATS CLI. */
  timeoutMs?: number;
  /** Signal that aborts the attempt, or closes the resulting connection. */
  signal?: AbortSignal;
  /** Whether the signal aborts only the attempt, so that the connection can still be used after cancellation. */
  outlivesAbort?: boolean;
  onStatus?: (status: ConnectionStatus) => void;
  /**
   * Ping interval in milliseconds. The connection counts as dead after two unanswered pings. Default: 15,000 for a
   * shared connection and 10,000 for a transfer connection.
   */
  pingIntervalMs?: number;
}

const defaultTimeoutMs = 5_000;
const defaultPingIntervalsMs: Record<ConnectionPurpose, number> = { shared: 15_000, transfer: 10_000 };
const maxPingsOut = 2;

/**
 * Connects to the first server of the context that accepts the connection, starting with the one at which the run connected
 * last. If TLS is configured, no secrets are sent before the handshake completes.
 *
 * @throws BackupError `connectionRefused`, `unauthorized`, `tlsFailed`, `timeout`, `invalidContext` for a damaged seed
 * or a prefix that is not a valid subject, `cancelled`
 */
export async function connectServer(settings: ConnectionSettings, options: ConnectOptions): Promise<ServerConnection> {
  // Every step of an operation opens a connection, so this is often the first place to notice a cancellation.
  const operation = 'The operation';
  throwIfAborted(options.signal, operation);
  // Validate the prefixes before creating the client, which uses the inbox prefix in its own subscriptions.
  parseSubjectPrefixes(settings);
  registerSecrets(settings);
  const lifetime = new AbortController();
  const removeAttemptListener = onAbort(options.signal, () => lifetime.abort());
  const current = { ...settings };
  const beforeDial = async () => {
    current.credentials = await renewCredentials(current);
    registerSecrets(current);
  };
  const failures: BackupError[] = [];
  const last = lastAddressOf(settings);
  const recordAddress = (index: number) => recordLastAddress(settings, index);
  const addresses = [...settings.servers.entries()].sort(([a], [b]) => Number(b === last) - Number(a === last));
  for (const [index, server] of addresses) {
    try {
      const { dial } = await import('./dial.js');
      const dialOptions = { ...buildDialOptions(index, settings, options, lifetime.signal), beforeDial };
      const nc = await dial(dialOptions, () => current.credentials);
      recordAddress(index);
      if (options.purpose === 'shared') enableReconnect(nc, listClientServers(settings), index, recordAddress);
      removeAttemptListener();
      const link = new ClientLink(nc, lifetime, current);
      return cancelOnAbort(new ServerConnection(link, settings, options.onStatus), options);
    } catch (error) {
      throwIfAborted(options.signal, operation);
      failures.push(toConnectError(error, current, server));
    }
  }
  removeAttemptListener();
  lifetime.abort();
  throw toAllServersFailedError(failures, settings);
}

/** Makes the signal cancel a new connection. @throws BackupError `cancelled` if it is already aborted. */
export function cancelOnAbort(
  connection: ServerConnection,
  { signal, outlivesAbort }: ConnectOptions,
): ServerConnection {
  const removeCancelListener = onAbort(signal, () => void connection.cancel());
  void connection.closed.then(removeCancelListener);
  throwIfAborted(signal, 'The operation');
  if (outlivesAbort === true) removeCancelListener();
  return connection;
}

/**
 * Registers the context's secrets for redaction in this thread, because messages from the client and server may contain
 * them.
 */
function registerSecrets({ context, servers, credentials, tls, socksProxy }: ConnectionSettings): void {
  const { user, password, token, jwt, seed } = credentials;
  const hosts = servers.flatMap((server) => server.split(/[.:]/));
  rememberSecrets([password, token, jwt, seed, tls?.key, socksProxy?.password], [context, user, ...hosts]);
}

/**
 * Returns the entries of the client's server list. The client ignores everything after the port, so a suffix
 * distinguishes WebSocket addresses that differ only in their path.
 */
function listClientServers({ servers, webSocketPaths }: ConnectionSettings): string[] {
  return webSocketPaths === undefined ? servers : servers.map((server, index) => `${server}/${index}`);
}

function buildDialOptions(
  serverIndex: number,
  settings: ConnectionSettings,
  options: ConnectOptions,
  lifetime: AbortSignal,
): Omit<DialOptions, 'beforeDial'> {
  const { tls, inboxPrefix, socksProxy, webSocketPaths: paths } = settings;
  const servers = listClientServers(settings);
  const server = servers[serverIndex] ?? '';
  return {
    lifetimeSignal: lifetime,
    servers: [server],
    firstHost: server.slice(0, server.lastIndexOf(':')).replace(/^\[|\]$/g, ''),
    ...(socksProxy === undefined ? {} : { socksProxy }),
    ...(paths === undefined ? {} : { webSocketPaths: new Map(servers.map((each, at) => [each, paths[at] ?? '/'])) }),
    name: options.name ?? clientName,
    timeout: options.timeoutMs ?? defaultTimeoutMs,
    ...pingOptionsOf(options),
    // Disable reconnecting for the first attempt. Otherwise a server that disconnects right after the handshake would
    // look like a server that does not respond.
    reconnect: false,
    maxReconnectAttempts: -1,
    // The client's resolver only queries DNS. The system resolver also reads the hosts file, as the NATS CLI does.
    resolve: false,
    noAsyncTraces: true,
    ...(tls === undefined ? {} : { tls }),
    ...(inboxPrefix === undefined ? {} : { inboxPrefix }),
  };
}

/** Returns the ping options. A connection counts as dead after two unanswered pings. */
export function pingOptionsOf({ purpose, pingIntervalMs }: Pick<ConnectOptions, 'purpose' | 'pingIntervalMs'>) {
  return { pingInterval: pingIntervalMs ?? defaultPingIntervalsMs[purpose], maxPingOut: maxPingsOut };
}
