import { WorkerPool, type Runtime } from '../../transfer/threads/workerPool';
import type { YoungGeneration } from '../../util/startThread';
import { openBackup, type OpenedBackup } from '../source/openBackup';

/** Idle time after the last use before the workers are stopped and their indexes are discarded. */
const idleTimeoutMs = 15 * 60_000;

/** A worker pool that outlives single reads, so that its workers keep the indexes of archives while the user browses. */
export class IdleWorkerPool {
  private pool: WorkerPool | undefined;
  private users = 0;
  /** The backups that were read, by path. */
  private readonly backups = new Map<string, OpenedBackup>();
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly youngGeneration?: YoungGeneration) {}

  /** Runs `body` with the pool. Every use must pass the same runtime. */
  async use<T>(runtime: Runtime, body: (pool: WorkerPool) => Promise<T>): Promise<T> {
    clearTimeout(this.idleTimer);
    this.users += 1;
    try {
      return await body((this.pool ??= new WorkerPool(runtime, this.youngGeneration)));
    } finally {
      this.users -= 1;
      if (this.users === 0) this.idleTimer = setTimeout(() => void this.dispose(), idleTimeoutMs).unref();
    }
  }

  /** Returns the handle of a backup, which reads it again. Its copies are kept as long as the workers and their indexes. */
  open(source: string): OpenedBackup {
    const backup = this.backups.get(source) ?? openBackup(source);
    this.backups.set(source, backup);
    backup.reload();
    return backup;
  }

  /** Stops the workers and removes the downloads. The next use starts a new one. */
  async dispose(): Promise<void> {
    const { pool } = this;
    this.pool = undefined;
    clearTimeout(this.idleTimer);
    const backups = [...this.backups.values()];
    this.backups.clear();
    await pool?.dispose();
    for (const backup of backups) await backup.close();
  }
}
