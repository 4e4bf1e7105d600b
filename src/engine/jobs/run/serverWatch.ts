import { setTimeout as delay } from 'node:timers/promises';
import { BackupError, isBackupError, type ErrorCode } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { toNatsError } from '../../nats/connection/requestErrors';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { onAbort, throwIfAborted } from '../../util/abort';
import { connectForRun } from './connectForRun';

const beatMs = 500;

/**
 * How long a server may be unresponsive before the run aborts. This allows for a server restart or a reconnect after a
 * dead connection.
 */
const defaultAwayMs = 20_000;

/**
 * Ping interval. A connection counts as dead after two intervals, so the client reconnects well before the run aborts.
 */
const pingIntervalMs = 5000;

/** Grace period after cancellation for querying the server's state. It ends earlier if the server is unresponsive. */
const lastQuestionsMs = 1500;
const silentAfterCancelMs = 1000;

/**
 * Grace period after cancellation for a run that modifies the server, so that pending requests receive their replies.
 */
const lastChangesMs = 15_000;

/** Maximum attempts for a request on which hours of work may depend. */
const attempts = 3;

/** Transient error codes, for which a retry may succeed. */
const passing = new Set<ErrorCode>(['timeout', 'connectionLost']);

/** The fields of a run's request that the watch needs. */
interface Watched {
  settings: ConnectionSettings;
  serverAwayMs?: number;
}

/**
 * Monitors the server continuously on behalf of all streams of a run, so that their timeouts do not add up. If the
 * server is unresponsive for 20 s, the run's connection is closed, which fails all pending and future requests on it.
 * Cancellation also closes it.
 */
export class ServerWatch {
  /**
   * Number of heartbeats without a response. Counting heartbeats instead of time excludes periods when the machine was
   * asleep.
   */
  private silent = 0;
  private answering: Promise<boolean> | undefined;
  private isOver = false;
  private readonly beats: NodeJS.Timeout;
  private readonly ignoreCancel: () => void;
  private readonly ended: Promise<false>;

  private constructor(
    readonly connection: ServerConnection,
    private readonly signal: AbortSignal,
    private awayMs: number,
    lastMs: number,
  ) {
    this.beats = setInterval(() => this.beat(), beatMs);
    let last: NodeJS.Timeout | undefined;
    this.ignoreCancel = onAbort(signal, () => {
      this.awayMs = silentAfterCancelMs;
      last = setTimeout(() => this.giveUp(), lastMs);
    });
    this.ended = connection.closed.then(() => {
      this.isOver = true;
      clearTimeout(last);
      clearInterval(this.beats);
      return false;
    });
  }

  /**
   * Connects for a run. The caller must close the returned watch.
   *
   * @param changes Whether the run modifies the server, so that cancellation must leave time to report or clean up its
   * changes.
   * @throws BackupError as {@link connectForRun}
   */
  static async connect(request: Watched, signal: AbortSignal, { changes = false } = {}): Promise<ServerWatch> {
    const connection = await connectForRun(request.settings, signal, { pingIntervalMs });
    const lastMs = changes ? lastChangesMs : lastQuestionsMs;
    return new ServerWatch(connection, signal, request.serverAwayMs ?? defaultAwayMs, lastMs);
  }

  /** Records activity from the server. Call this whenever another connection of the run receives something. */
  heard(): void {
    this.silent = 0;
  }

  /**
   * Waits until the server responds. Call this before starting a task.
   *
   * @param what Description of the task, for the error message.
   * @throws BackupError if the server has timed out or the run is canceled
   */
  async reachable(what: string): Promise<void> {
    throwIfAborted(this.signal, what);
    await this.back();
    throwIfAborted(this.signal, what);
    const { lost } = this.connection;
    if (lost !== undefined) throw toNatsError(undefined, `${what} was not started`, lost);
  }

  /**
   * Sends a request. After a timeout or lost connection, retries it once the server responds again.
   *
   * @throws BackupError from the last attempt
   */
  async ask<T>(question: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await question();
      } catch (error) {
        const again = isBackupError(error) && passing.has(error.code) && this.connection.lost === undefined;
        if (!again || attempt === attempts || this.signal.aborted) throw error;
        await this.back();
      }
    }
  }

  async close(): Promise<void> {
    this.ignoreCancel();
    await this.connection.close();
  }

  private beat(): void {
    this.silent += 1;
    if (this.silent * beatMs > this.awayMs) {
      this.giveUp();
    } else {
      void this.answers();
    }
  }

  private giveUp(): void {
    const { settings, server } = this.connection;
    const [code, why] = this.signal.aborted
      ? (['cancelled', 'the operation was canceled before the server replied.'] as const)
      : ([
          'connectionLost',
          `${server} stopped responding. Check the server and the network, then try again.`,
        ] as const);
    this.connection.giveUp(new BackupError(code, `Context "${settings.context}": ${why}`));
  }

  /** Resolves when the server responds or the connection is closed. */
  private async back(): Promise<void> {
    while (!(await this.answers()) && !this.isOver) await delay(100);
  }

  /** Pings the server. Concurrent callers share one ping, because a run can have many streams. */
  private answers(): Promise<boolean> {
    this.answering ??= this.ping().finally(() => (this.answering = undefined));
    return this.answering;
  }

  /** Sends a ping. Returns false if the client disconnects or the connection closes before the reply. */
  private async ping(): Promise<boolean> {
    try {
      // A ping that is pending when the connection closes never settles.
      const answered = await Promise.race([this.connection.flush().then(() => true), this.ended]);
      if (answered) this.heard();
      return answered;
    } catch {
      return false;
    }
  }
}
