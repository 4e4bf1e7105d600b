import { isDeepStrictEqual } from 'node:util';
import { isLoginExpired } from '../../nats/api/serverTexts';
import { isSubscriptionLimit } from '../../nats/connection/accountLimits';
import { connectOrShare } from '../../nats/connection/connectOrShare';
import { renewCredentials } from '../../nats/connection/renewCredentials';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import type { ConnectionSettings } from '../../model';
import { neverAborted, raceWithAbort } from '../../util/async/abort';

/** A pooled connection and the number of transfers that use it. */
interface PoolEntry {
  key: string;
  opening: Promise<ServerConnection>;
  /** Controller that closes the connection, even while it is being dialed. */
  life: AbortController;
  users: number;
}

/**
 * The connection pool of a worker thread. A connection is opened for the first stream and reused for later and
 * concurrent ones. After any error on a connection, further transfers get a new one, unless the account is at its limit.
 */
export class TransferConnectionPool {
  private readonly entries = new Set<PoolEntry>();
  /** Connections that carry no transfer unless the server refuses others, by their settings. */
  private readonly reserves = new Map<string, Promise<ServerConnection>>();

  /**
   * Opens a connection before the first transfer needs it. A failure is ignored here; the first transfer connects again
   * and reports the error.
   */
  prepare(settings: ConnectionSettings): void {
    this.findOrDial(settings);
  }

  /** Waits until the pool has a connection. Throws like {@link use}. */
  async open(settings: ConnectionSettings, signal: AbortSignal): Promise<void> {
    await this.withConnection(settings, signal, () => Promise.resolve());
  }

  /**
   * Keeps a connection open until the thread ends, so that no other client can take its place between two transfers.
   *
   * @throws The same errors as `connectServer`; `limitExceeded` if the server allows too few subscriptions.
   */
  async reserve(settings: ConnectionSettings, signal: AbortSignal): Promise<void> {
    const key = JSON.stringify(settings);
    const opening = this.reserves.get(key) ?? this.dialReserve(key, settings);
    await raceWithAbort(
      opening.then((connection) => connection.assertTransferFits()),
      signal,
      'The transfer',
    );
  }

  /**
   * Runs `body` with a pooled connection.
   *
   * @throws The same errors as `connectServer`, and any error from `body`.
   */
  async use<T>(
    settings: ConnectionSettings,
    signal: AbortSignal,
    body: (connection: ServerConnection) => Promise<T>,
  ): Promise<T> {
    await this.retireIfOutdated(settings, signal);
    return await this.withConnection(settings, signal, (connection) =>
      connection
        .runTransfer(() => body(connection))
        .catch((error: unknown) => {
          const { lostReason } = connection;
          throw lostReason !== undefined && isSubscriptionLimit(lostReason) ? lostReason : error;
        }),
    );
  }

  /** Closes all connections. No transfer may be in progress. Never throws. */
  async close(): Promise<void> {
    const reserves = [...this.reserves.values()].map((opening) => opening.then((connection) => connection.close()));
    await Promise.allSettled([...[...this.entries].map(closeEntry), ...reserves]);
    this.entries.clear();
  }

  /** Retires a connection whose credentials have been renewed, because the server closes it when the old ones expire. */
  private async retireIfOutdated(settings: ConnectionSettings, signal: AbortSignal): Promise<void> {
    if (settings.credentialFiles === undefined) return;
    await this.withConnection(settings, signal, async ({ credentials }, entry) => {
      if (isDeepStrictEqual(credentials, await renewCredentials({ ...settings, credentials }))) return;
      this.entries.delete(entry);
      await this.open(settings, signal);
    });
  }

  private async withConnection<T>(
    settings: ConnectionSettings,
    signal: AbortSignal,
    body: (connection: ServerConnection, entry: PoolEntry) => Promise<T>,
  ): Promise<T> {
    const entry = this.findOrDial(settings);
    entry.users += 1;
    try {
      return await body(await raceWithAbort(entry.opening, signal, 'The transfer'), entry);
    } catch (error) {
      this.entries.delete(entry);
      throw error;
    } finally {
      entry.users -= 1;
      if (entry.users === 0 && !this.entries.has(entry)) await closeEntry(entry);
    }
  }

  private findOrDial(settings: ConnectionSettings): PoolEntry {
    const key = JSON.stringify(settings);
    return [...this.entries].find((each) => each.key === key) ?? this.dial(key, settings);
  }

  private dial(key: string, settings: ConnectionSettings): PoolEntry {
    const lifetime = new AbortController();
    const opening = connectOrShare(settings, { purpose: 'transfer', signal: lifetime.signal });
    const entry = { key, opening, life: lifetime, users: 0 };
    this.entries.add(entry);
    const removeEntry = () => void this.entries.delete(entry);
    opening.then((connection) => connection.closed).then(removeEntry, removeEntry);
    return entry;
  }

  private dialReserve(key: string, settings: ConnectionSettings): Promise<ServerConnection> {
    const opening = connectOrShare(settings, { purpose: 'transfer' });
    this.reserves.set(key, opening);
    opening
      .then((connection) => connection.closed)
      .finally(() => this.reserves.delete(key))
      .then((reason) => (reason && isLoginExpired(reason) ? this.reserve(settings, neverAborted) : undefined))
      .catch(() => undefined);
    return opening;
  }
}

async function closeEntry({ opening, life: lifetime }: PoolEntry): Promise<void> {
  lifetime.abort();
  await opening.then((connection) => connection.close()).catch(() => undefined);
}
