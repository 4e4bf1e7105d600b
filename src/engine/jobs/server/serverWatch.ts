import { ContextError, isBackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { toNatsError } from '../../nats/connection/requestErrors';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { onAbort, throwIfAborted } from '../../util/async/abort';
import { connectForRun } from './connectForRun';
import { poll } from '../../util/async/retry';
import { isOutage, outageTimeoutsMs } from './outages';
import { releaseConnection, takeIdleConnection } from './reuseConnections';

const heartbeatIntervalMs = 500;

/**
 * Ping interval. A connection counts as dead after two intervals, so the client reconnects well before the run aborts.
 */
export const pingIntervalMs = 5000;

/** Grace period after cancellation for querying the server's state. It ends earlier if the server is unresponsive. */
const queryGraceMs = 1500;
const unreachableAfterCancelTimeoutMs = 1000;

/**
 * Grace period after cancellation for a run that modifies the server, so that pending requests receive their replies.
 */
const changeGraceMs = 15_000;

/**
 * Maximum number of attempts in `requestWithRetry`. Requests are retried because hours of work may depend on one reply.
 */
const maxAttempts = 3;

/** The fields of a run's request that {@link ServerWatch} needs. */
interface WatchOptions {
  settings: ConnectionSettings;
  serverAwayMs?: number;
  /** See `ShareOptions.prefersSharing`. */
  prefersSharing?: boolean;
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
  private missedHeartbeats = 0;
  /** Number of heartbeats since another connection of the run received something. */
  private heartbeatsSinceActivity = Infinity;
  private pendingPing: Promise<boolean> | undefined;
  private isClosed = false;
  private readonly heartbeatTimer: NodeJS.Timeout;
  private readonly removeAbortListener: () => void;
  private readonly removeCloseListener: () => void;
  private graceTimer: NodeJS.Timeout | undefined;

  private constructor(
    readonly connection: ServerConnection,
    private readonly signal: AbortSignal,
    private unreachableTimeoutMs: number,
    graceMs: number,
  ) {
    this.heartbeatTimer = setInterval(() => this.handleHeartbeat(), heartbeatIntervalMs);
    this.removeAbortListener = onAbort(signal, () => {
      this.unreachableTimeoutMs = unreachableAfterCancelTimeoutMs;
      this.graceTimer = setTimeout(() => this.abort(), graceMs);
    });
    this.removeCloseListener = connection.onClosed(() => this.markClosed());
  }

  /**
   * Connects for a run. The caller must close the returned watch.
   *
   * @param changes Whether the run modifies the server, so that cancellation must leave time to report or clean up its
   * changes.
   * @throws BackupError if the connection fails or the attempt is canceled.
   */
  static async connect(request: WatchOptions, signal: AbortSignal, { changes = false } = {}): Promise<ServerWatch> {
    const { prefersSharing = false } = request;
    const idle = signal.aborted ? undefined : takeIdleConnection(request.settings);
    const connection = idle ?? (await connectForRun(request.settings, signal, { pingIntervalMs, prefersSharing }));
    const graceMs = changes ? changeGraceMs : queryGraceMs;
    return new ServerWatch(connection, signal, request.serverAwayMs ?? outageTimeoutsMs.connection, graceMs);
  }

  /** Records activity from the server. Call this whenever another connection of the run receives something. */
  recordActivity(): void {
    this.missedHeartbeats = 0;
    this.heartbeatsSinceActivity = 0;
  }

  /** Like {@link waitUntilReachable}, but sends no ping if a transfer has just received data, which proves as much. */
  async waitUnlessActive(description: string): Promise<void> {
    if (this.heartbeatsSinceActivity <= 1) this.assertCanStart(description);
    else await this.waitUntilReachable(description);
  }

  /**
   * Waits until the server responds. Call this before starting a task.
   *
   * @param description Description of the task, for the error message.
   * @throws BackupError if the server has timed out or the run is canceled
   */
  async waitUntilReachable(description: string): Promise<void> {
    throwIfAborted(this.signal, description);
    await this.waitForResponse();
    this.assertCanStart(description);
  }

  /** Throws like {@link waitUntilReachable}, but sends no ping. A queued task would otherwise wait for a timeout of its own. */
  assertCanStart(description: string): void {
    throwIfAborted(this.signal, description);
    const { lostReason: lost } = this.connection;
    if (lost !== undefined) throw toNatsError(undefined, `${description} was not started`, lost);
  }

  /**
   * Sends requests that change nothing. After an outage, repeats them once the server responds again.
   *
   * @param afterTimeout Whether a timeout also counts as an outage. Default: true.
   * @throws BackupError from the last attempt
   */
  async requestWithRetry<T>(send: () => Promise<T>, { afterTimeout = true } = {}): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await send();
      } catch (error) {
        const isRetryable = isBackupError(error) && isOutage(error) && (afterTimeout || error.code !== 'timeout');
        const hasEnded = this.connection.lostReason !== undefined || this.signal.aborted;
        if (!isRetryable || hasEnded || attempt === maxAttempts) throw error;
        await this.waitForResponse();
      }
    }
  }

  async close(): Promise<void> {
    this.removeAbortListener();
    this.removeCloseListener();
    this.markClosed();
    await (this.signal.aborted ? this.connection.close() : releaseConnection(this.connection));
  }

  private markClosed(): void {
    this.isClosed = true;
    clearTimeout(this.graceTimer);
    clearInterval(this.heartbeatTimer);
  }

  private handleHeartbeat(): void {
    this.missedHeartbeats += 1;
    this.heartbeatsSinceActivity += 1;
    if (this.missedHeartbeats * heartbeatIntervalMs > this.unreachableTimeoutMs) {
      this.abort();
    } else {
      void this.sharedPing();
    }
  }

  private abort(): void {
    const { settings, server } = this.connection;
    const [code, why] = this.signal.aborted
      ? (['cancelled', 'the operation was canceled before the server replied.'] as const)
      : ([
          'connectionLost',
          `${server} stopped responding. Check the server and the network, then try again.`,
        ] as const);
    this.connection.closeWithError(new ContextError(code, settings.context, why));
  }

  /** Resolves when the server responds or the connection is closed. */
  private async waitForResponse(): Promise<void> {
    await poll(() => this.sharedPing(), { delayMs: 100, isDone: (hasReplied) => hasReplied || this.isClosed });
  }

  /** Pings the server. Concurrent callers share one ping, because a run can have many streams. */
  private sharedPing(): Promise<boolean> {
    this.pendingPing ??= this.ping().finally(() => (this.pendingPing = undefined));
    return this.pendingPing;
  }

  /** Sends a ping. Returns false if the client disconnects or the connection closes before the reply. */
  private async ping(): Promise<boolean> {
    try {
      await this.connection.flush();
      this.missedHeartbeats = 0;
      return true;
    } catch {
      return false;
    }
  }
}
