import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { hasLockWaiter, acquireLock } from '../../disk/lock';
import { findHomeFolder } from '../../disk/userFolders';
import { isCancelled, toBackupError } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { ServerFacts } from '../../nats/connection/serverConnection';
import { throwIfAborted } from '../../util/async/abort';
import { Semaphore } from '../../util/async/semaphore';
import type { OperationContext } from '../run/operationContext';

/**
 * Minimum interval between checks for another run that is waiting for the lock. Between checks, a run passes the lock
 * directly from one of its streams to the next.
 */
const waiterCheckIntervalMs = 500;

const cacheAdvice = 'To enable the lock, set XDG_CACHE_HOME to a writable folder.';

/** Lock folders whose failure this process has reported. Without this record, a restore would warn for each stream. */
const reportedFolders = new Set<string | undefined>();

/** An acquired machine-wide lock on a server. */
interface HeldLock {
  release(): Promise<void>;
  shouldRelease(): Promise<boolean>;
}

/** A handle through which one task acquires and releases the server lock. */
export interface ServerLockHandle {
  /**
   * Acquires the lock.
   *
   * @throws BackupError `cancelled`
   */
  acquire(): Promise<void>;
  /** Releases the lock if it is held, or withdraws a pending request. Never throws. */
  release(): Promise<void>;
}

/**
 * Serializes conflicting operations on one server across all runs on this machine. A standalone server can crash if a
 * stream is created or deleted while another is being restored (`ServerRules.requiresExclusiveRestore`). The lock has no effect on
 * other clients.
 */
export class ServerLock {
  /** Queue for the tasks of this run. Only the first task waits for other runs on the machine. */
  private readonly localQueue: Semaphore;
  private heldLock: HeldLock | undefined;

  constructor(
    private readonly api: JetStreamApi,
    private readonly ctx: OperationContext,
    private readonly folder = serverLockFolder(),
  ) {
    this.localQueue = ctx.wave?.serverQueue ?? new Semaphore(1);
  }

  /**
   * Runs work that creates or deletes streams while holding the lock. The swaps of a wave can do that concurrently.
   *
   * @param description Description of the work, such as `The restore of stream ORDERS`.
   * @throws BackupError `cancelled` while waiting, or any error that `work` throws
   */
  async runLocked<T>(description: string, onWait: () => void, work: () => Promise<T>): Promise<T> {
    const release = await this.acquire(description, onWait, 1);
    try {
      return await work();
    } finally {
      await release();
    }
  }

  /** Creates the lock handle for a restore, which excludes all other work but needs the lock for only part of its duration. */
  createHandle(description: string, onWait: () => void): ServerLockHandle {
    let request: { release?: () => Promise<void> } | undefined;
    return {
      acquire: async () => {
        const own: typeof request = (request = {});
        const release = await this.acquire(description, onWait, Infinity);
        // An upload can fail while it waits, and its lock would then block all other streams of the run.
        if (request === own) own.release = release;
        else await release();
      },
      release: async () => {
        const held = request;
        request = undefined;
        await held?.release?.();
      },
    };
  }

  /** @param share The part of the queue's capacity. Only the queue of a wave has room for more than one task. */
  private async acquire(description: string, onWait: () => void, share: number): Promise<() => Promise<void>> {
    if (!this.api.requiresExclusiveRestore) return () => Promise.resolve();
    const leaveQueue = await this.localQueue.acquire(share);
    try {
      throwIfAborted(this.ctx.signal, description);
      if (this.ctx.wave === undefined) this.heldLock ??= await this.acquireMachineLock(description, onWait);
      return () => this.handOver(leaveQueue);
    } catch (error) {
      await this.handOver(leaveQueue);
      throw error;
    }
  }

  /**
   * Hands the lock directly to this run's next task. Releases it instead if no task is queued, or if a periodic check
   * finds another run waiting.
   */
  private async handOver(leaveQueue: () => void): Promise<void> {
    if (!this.localQueue.hasWaiters || (await this.heldLock?.shouldRelease()) === true) {
      const { heldLock: held } = this;
      this.heldLock = undefined;
      await held?.release();
    }
    leaveQueue();
  }

  private async acquireMachineLock(description: string, onWait: () => void): Promise<HeldLock> {
    if (this.folder === undefined)
      return this.continueUnlocked(description, `this user has no home folder. ${cacheAdvice}`);
    const { serverId } = this.readServerFacts();
    const { settings } = this.api.connection;
    // Servers do not report a user's account, so all accounts share one lock.
    const key = createHash('sha256').update(`${serverId} ${settings.apiPrefix}`).digest('hex').slice(0, 16);
    const folder = join(this.folder, key);
    try {
      const releaseLock = await acquireLock(folder, this.ctx.signal, () => {
        const text = `${description} is waiting for another operation on this computer that is restoring, creating or deleting streams on the same server.`;
        this.ctx.emit({ kind: 'message', level: 'info', text });
        onWait();
      });
      let lastCheckedAt = performance.now();
      const shouldReleaseLock = async () => {
        if (performance.now() - lastCheckedAt < waiterCheckIntervalMs) return false;
        lastCheckedAt = performance.now();
        return await hasLockWaiter(folder);
      };
      return { release: releaseLock, shouldRelease: shouldReleaseLock };
    } catch (error) {
      if (isCancelled(error)) throw error;
      const { code, message } = toBackupError(error);
      const isFolderUnusable = code === 'fileAccess' || code === 'diskFull';
      return this.continueUnlocked(description, isFolderUnusable ? `${message} ${cacheAdvice}` : message);
    }
  }

  /** Returns a lock that excludes no other run, and warns unless this process has already done so. */
  private continueUnlocked(description: string, reason: string): HeldLock {
    if (!reportedFolders.has(this.folder)) {
      reportedFolders.add(this.folder);
      const text = `${description} is continuing without waiting for other operations on this computer: ${reason}`;
      this.ctx.emit({ kind: 'message', level: 'warning', text });
    }
    return { release: () => Promise.resolve(), shouldRelease: () => Promise.resolve(true) };
  }

  /** Returns the current server or, while the connection is being reestablished, the one at the start of the run. */
  private readServerFacts(): ServerFacts {
    try {
      return this.api.connection.info;
    } catch {
      return this.api.server;
    }
  }
}

/**
 * Returns the lock folder, or undefined if the user has no cache. All VS Code windows and the command-line tool share it,
 * including those of earlier releases, so it differs from `findCacheFolder` on Windows.
 */
function serverLockFolder(): string | undefined {
  const home = findHomeFolder();
  const cache = process.env['XDG_CACHE_HOME'] || (home && join(home, '.cache'));
  return cache && join(cache, 'jetstream-backup', 'turns');
}
