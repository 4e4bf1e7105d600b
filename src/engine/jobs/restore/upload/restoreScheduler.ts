import { originStreamNamesOf } from '../../../config/names/origins';
import { maxSmallTransfersPerWorker } from '../../../transfer/threads/workerPool';
import { Semaphore } from '../../../util/async/semaphore';
import { runInDependencyOrder } from '../../run/runInDependencyOrder';
import { InFlightLimiter, maxSmallStreamBytes } from '../../run/inFlightLimiter';
import type { PlannedStream } from '../plan/restorePlan';

/**
 * Maximum total bytes in flight for small streams. Other traffic that shares a route with them is queued behind this
 * data.
 */
const maxInFlightBytes = 1024 * 1024;
/**
 * Maximum number of small streams that are being prepared or compared while uploads run sequentially. Fewer are allowed
 * if their archives together exceed `maxInFlightBytes`.
 */
const maxPreparedStreams = 16;

/**
 * Decides which streams of a run are restored concurrently. Many small streams run together, because most of the time
 * would otherwise be spent waiting for replies.
 */
export class RestoreScheduler {
  private readonly largeStreamSemaphore: Semaphore;
  private readonly preparedBytesSemaphore = new Semaphore(maxInFlightBytes);
  private readonly inFlightLimiter = new InFlightLimiter({
    streams: maxSmallTransfersPerWorker,
    bytes: maxInFlightBytes,
  });

  /**
   * Creates a scheduler for one restore run.
   *
   * @param parallel Maximum number of large streams that are restored concurrently.
   * @param isSequential Whether only one stream is uploaded at a time.
   */
  constructor(
    parallel: number,
    private readonly isSequential: boolean,
  ) {
    // Allow one uploading stream and one prepared stream, because the read-ahead of a prepared stream uses memory.
    this.largeStreamSemaphore = new Semaphore(isSequential ? Math.min(parallel, 2) : parallel);
  }

  /**
   * Calls `body` for every stream. A stream that mirrors or sources others in the list starts after they have finished.
   *
   * @param body Returns whether the entire stream reached the server.
   */
  async runAll(streams: readonly PlannedStream[], body: (planned: PlannedStream) => Promise<boolean>): Promise<void> {
    await runInDependencyOrder(
      streams,
      ({ name }) => name,
      ({ upload }) => (upload === undefined ? [] : originStreamNamesOf(upload.config)),
      (planned) => this.schedule(planned, () => body(planned)),
    );
  }

  private async schedule(planned: PlannedStream, work: () => Promise<boolean>): Promise<void> {
    const bytes = archiveBytesOf(planned);
    if (!isSmallUpload(planned)) await this.largeStreamSemaphore.run(work);
    else if (this.isSequential)
      await this.preparedBytesSemaphore.run(work, Math.max(maxInFlightBytes / maxPreparedStreams, bytes));
    else await this.inFlightLimiter.run(bytes, work, (hasArrived) => (hasArrived ? bytes : 0));
  }
}

export function isSmallUpload(planned: PlannedStream): boolean {
  return archiveBytesOf(planned) <= maxSmallStreamBytes;
}

function archiveBytesOf({ upload }: PlannedStream): number {
  return upload?.summary.archiveBytes ?? 0;
}
