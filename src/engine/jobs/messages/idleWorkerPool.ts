import { discardDownloads } from '../../backupSet/remote/sharedDownloads';
import { WorkerPool, type Runtime } from '../../transfer/threads/workerPool';
import { withDownloads, type Downloads } from '../run/downloads';
import type { OperationContext } from '../run/operationContext';

/** Idle time after the last use before the workers are stopped and their indexes are discarded. */
const idleTimeoutMs = 15 * 60_000;

/** A worker pool that outlives single reads, so that its workers keep the indexes of archives while the user browses. */
export class IdleWorkerPool {
  private pool: WorkerPool | undefined;
  private users = 0;
  /** Addresses of the remote archives that were read. */
  private readonly downloadedPaths = new Set<string>();
  private idleTimer: NodeJS.Timeout | undefined;

  /** Runs `body` with the pool. Every use must pass the same runtime. */
  async use<T>(runtime: Runtime, body: (pool: WorkerPool) => Promise<T>): Promise<T> {
    clearTimeout(this.idleTimer);
    this.users += 1;
    try {
      return await body((this.pool ??= new WorkerPool(runtime)));
    } finally {
      this.users -= 1;
      if (this.users === 0) this.idleTimer = setTimeout(() => void this.dispose(), idleTimeoutMs).unref();
    }
  }

  /** Runs `body` like {@link withDownloads}. The copies are kept at most as long as the workers and their indexes. */
  async withDownloads<T>(ctx: OperationContext, body: (downloads: Downloads) => Promise<T>): Promise<T> {
    return await withDownloads(ctx, (downloads) =>
      body(downloads).finally(() => {
        for (const path of downloads.paths) this.downloadedPaths.add(path);
      }),
    );
  }

  /** Stops the workers and removes the downloads. The next use starts a new one. */
  async dispose(): Promise<void> {
    const { pool } = this;
    this.pool = undefined;
    clearTimeout(this.idleTimer);
    const paths = [...this.downloadedPaths];
    this.downloadedPaths.clear();
    await pool?.dispose();
    await discardDownloads(paths);
  }
}
