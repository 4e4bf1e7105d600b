import { connectServer } from '../../nats/connection/connect';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import type { ConnectionSettings } from '../../model';
import { raceWithAbort } from '../../util/async/abort';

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
 * concurrent ones. After any error on a connection, no further transfer starts on it.
 */
export class TransferConnectionPool {
  private readonly entries = new Set<PoolEntry>();

  /**
   * Opens a connection before the first transfer needs it. A failure is ignored here; the first transfer connects again
   * and reports the error.
   */
  prepare(settings: ConnectionSettings): void {
    this.findOrDial(settings);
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
    const entry = this.findOrDial(settings);
    entry.users += 1;
    try {
      return await body(await raceWithAbort(entry.opening, signal, 'The transfer'));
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
    const opening = connectServer(settings, { purpose: 'transfer', signal: lifetime.signal });
    const entry = { key, opening, life: lifetime, users: 0 };
    this.entries.add(entry);
    const removeEntry = () => void this.entries.delete(entry);
    opening.then((connection) => connection.closed).then(removeEntry, removeEntry);
    return entry;
  }
}

async function closeEntry({ opening, life: lifetime }: PoolEntry): Promise<void> {
  lifetime.abort();
  await opening.then((connection) => connection.close()).catch(() => undefined);
}
