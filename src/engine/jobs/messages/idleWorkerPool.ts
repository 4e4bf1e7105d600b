import { WorkerPool } from '../../transfer/threads/workerPool';

/** Idle time after the last use before the workers are stopped and their indexes are discarded. */
const idleTimeoutMs = 15 * 60_000;

/** A worker pool that outlives single reads, so that its workers keep the indexes of archives while the user browses. */
export class IdleWorkerPool {
  private pool: WorkerPool | undefined;
  private users = 0;
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly workerFile: string) {}

  async use<T>(body: (pool: WorkerPool) => Promise<T>): Promise<T> {
    clearTimeout(this.idleTimer);
    this.users += 1;
    try {
      return await body((this.pool ??= new WorkerPool(this.workerFile)));
    } finally {
      this.users -= 1;
      if (this.users === 0) this.idleTimer = setTimeout(() => void this.dispose(), idleTimeoutMs).unref();
    }
  }

  /** Stops the workers. The next use starts a new one. */
  async dispose(): Promise<void> {
    const { pool } = this;
    this.pool = undefined;
    clearTimeout(this.idleTimer);
    await pool?.dispose();
  }
}
