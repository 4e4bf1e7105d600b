import { connectServer } from '../../nats/connection/connect';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import type { ConnectionSettings } from '../../model';
import { untilAborted } from '../../util/abort';

/** One connection, and how many streams are on their way over it. */
interface Kept {
  key: string;
  opening: Promise<ServerConnection>;
  /** Ends it, also while it is dialled. */
  life: AbortController;
  users: number;
}

/**
 * The connections of a worker thread: dialled for the first stream and used for those that follow, also for several at once.
 * Over one on which anything went wrong no other stream is begun.
 */
export class KeptConnections {
  private readonly kept = new Set<Kept>();

  /** Dials before the first stream. What goes wrong is told when that dials again. */
  prepare(settings: ConnectionSettings): void {
    this.keptFor(settings);
  }

  /** @throws BackupError as `connectServer`; what `body` throws */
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
