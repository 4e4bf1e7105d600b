import { createHash } from 'node:crypto';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isWanted, takeTurn } from '../../disk/turn';
import { isCancelled, messageOf } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { RunEvent } from '../../progress';
import { throwIfAborted } from '../../util/abort';
import { AtMost } from '../../util/atMost';

/**
 * How long a run hands the lock from one of its streams to the next before it checks whether another run is waiting.
 */
const keptMs = 500;

/** An acquired machine-wide lock on a server. */
interface HeldTurn {
  giveBack(): Promise<void>;
  isDue(): Promise<boolean>;
}

/** A handle through which one task acquires and releases the server lock. */
export interface ServerTurn {
  /**
   * Acquires the lock.
   *
   * @throws BackupError `cancelled`
   */
  begin(): Promise<void>;
  /** Releases the lock if it is held. Never throws. */
  end(): Promise<void>;
}

/**
 * Serializes conflicting operations on one server across all runs on this machine. A standalone server can crash if a
 * stream is created or deleted while another is being restored (`ServerRules.restoresAlone`). The lock has no effect on
 * other clients.
 */
export class ServerTurns {
  /** Queue for the tasks of this run. Only the first task waits for other runs on the machine. */
  private readonly own = new AtMost(1);
  private held: HeldTurn | undefined;

  constructor(
    private readonly api: JetStreamApi,
    private readonly emit: (event: RunEvent<never>) => void,
    private readonly signal: AbortSignal,
    private readonly folder = turnsFolder(),
  ) {}

  /**
   * Runs `work` while holding the lock. Starts immediately if the lock is free.
   *
   * @param what Description of the work, such as `The restore of stream ORDERS`.
   * @throws BackupError `cancelled` while waiting, or any error that `work` throws
   */
  async take<T>(what: string, onWait: () => void, work: () => Promise<T>): Promise<T> {
    const turn = this.turnOf(what, onWait);
    await turn.begin();
    try {
      return await work();
    } finally {
      await turn.end();
    }
  }

  /** Creates a lock handle for work that needs the lock for only part of its duration. */
  turnOf(what: string, onWait: () => void): ServerTurn {
    let end: (() => Promise<void>) | undefined;
    return {
      begin: async () => {
        end = await this.begin(what, onWait);
      },
      end: async () => {
        const giveBack = end;
        end = undefined;
        await giveBack?.();
      },
    };
  }

  private async begin(what: string, onWait: () => void): Promise<() => Promise<void>> {
    if (!this.api.restoresAlone) return () => Promise.resolve();
    const leave = await this.own.enter();
    try {
      throwIfAborted(this.signal, what);
      this.held ??= await this.beforeOthers(what, onWait);
      return () => this.pass(leave);
    } catch (error) {
      await this.pass(leave);
      throw error;
    }
  }

  /**
   * Hands the lock directly to this run's next task. Releases it instead if no task is queued, or if a periodic check
   * finds another run waiting.
   */
  private async pass(leave: () => void): Promise<void> {
    if (!this.own.hasWaiting || (await this.held?.isDue()) === true) {
      const { held } = this;
      this.held = undefined;
      await held?.giveBack();
    }
    leave();
  }

  private async beforeOthers(what: string, onWait: () => void): Promise<HeldTurn> {
    const { info, settings } = this.api.connection;
    // Servers do not report a user's account, so all accounts share one lock.
    const key = createHash('sha256').update(`${info.serverId} ${settings.apiPrefix}`).digest('hex').slice(0, 16);
    const folder = join(this.folder, key);
    try {
      const giveBack = await takeTurn(folder, this.signal, () => {
        const text = `${what} is waiting for another operation on this computer that is restoring, creating or deleting streams on ${info.serverName}.`;
        this.emit({ kind: 'message', level: 'info', text });
        onWait();
      });
      let looked = performance.now();
      const isDue = async () => {
        if (performance.now() - looked < keptMs) return false;
        looked = performance.now();
        return await isWanted(folder);
      };
      return { giveBack, isDue };
    } catch (error) {
      if (isCancelled(error)) throw error;
      const text = `${what} is continuing without waiting for other operations on this computer: ${messageOf(error)}`;
      this.emit({ kind: 'message', level: 'warning', text });
      return { giveBack: () => Promise.resolve(), isDue: () => Promise.resolve(true) };
    }
  }
}

/** Returns the lock folder, which is shared by all VS Code windows and by the command-line tool. */
function turnsFolder(): string {
  return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'jetstream-backup', 'turns');
}
