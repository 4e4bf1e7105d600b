import { connectServer } from '../../nats/connection/connect';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import type { ConnectionSettings } from '../../model';
import { untilAborted } from '../../util/abort';

/** A pooled connection and the number of transfers that use it. */
interface Kept {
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
export class KeptConnections {
  private readonly kept = new Set<Kept>();

  /** Connects ahead of the first stream. A failure is ignored here and reported when that stream connects again. */
  prepare(settings: ConnectionSettings): void {
    this.keptFor(settings);
  }

  /**
   * Runs `body` with a pooled connection.
   *
   * @throws BackupError as `connectServer`; any error of `body`
   */
  async use<T>(
    settings: ConnectionSettings,
    signal: AbortSignal,
    body: (connection: ServerConnection) => Promise<T>,
  ): Promise<T> {
    const one = this.keptFor(settings);
    one.users += 1;
    try {
      return await body(await untilAborted(one.opening, signal, `Connecting to context "${settings.context}"`));
    } catch (error) {
      this.kept.delete(one);
      throw error;
    } finally {
      one.users -= 1;
      if (one.users === 0 && !this.kept.has(one)) await end(one);
    }
  }

  private keptFor(settings: ConnectionSettings): Kept {
    const key = JSON.stringify(settings);
    return [...this.kept].find((each) => each.key === key) ?? this.dial(key, settings);
  }

  private dial(key: string, settings: ConnectionSettings): Kept {
    const life = new AbortController();
    const opening = connectServer(settings, { purpose: 'transfer', signal: life.signal });
    const one = { key, opening, life, users: 0 };
    this.kept.add(one);
    const forget = () => void this.kept.delete(one);
    opening.then((connection) => connection.closed).then(forget, forget);
    return one;
  }
}

async function end({ opening, life }: Kept): Promise<void> {
  life.abort();
  await opening.then((connection) => connection.close()).catch(() => undefined);
}
