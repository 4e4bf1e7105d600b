import { originsOf } from '../../../config/names/feeds';
import { maxSmallTransfersPerWorker } from '../../../transfer/threads/workerPool';
import { Semaphore } from '../../../util/semaphore';
import { eachInOrder } from '../../run/eachInOrder';
import { InFlightLimiter, maxSmallStreamBytes } from '../../run/inFlightLimiter';
import type { PlannedStream } from '../plan/restorePlan';

/**
 * Maximum total bytes in flight for small streams. Other traffic that shares a route with them is queued behind this
 * data.
 */
const maxInFlightBytes = 1024 * 1024;
/**
 * Maximum number of small streams that are being prepared or compared while uploads run sequentially. Larger streams
 * lower this number.
 */
const maxPreparedStreams = 16;

/**
 * Decides which streams of a run are restored concurrently. Many small streams run together, because most of the time
 * would otherwise be spent waiting for replies.
 */
export class RestoreScheduler {
  private readonly big: Semaphore;
  private readonly ready = new Semaphore(maxInFlightBytes);
  private readonly link = new InFlightLimiter({ streams: maxSmallTransfersPerWorker, bytes: maxInFlightBytes });

  /**
   * @param parallel Maximum number of large streams that are restored concurrently.
   * @param isSequential Whether only one stream is uploaded at a time.
   */
  constructor(
    parallel: number,
    private readonly isSequential: boolean,
  ) {
    // Allow one uploading stream and one prepared stream, because the read-ahead of a prepared stream uses memory.
    this.big = new Semaphore(isSequential ? Math.min(parallel, 2) : parallel);
  }

  /**
   * Calls `body` for every stream. A stream that mirrors or sources others in the list starts after they have finished.
   *
   * @param body Returns whether the entire stream reached the server.
   */
  async each(streams: readonly PlannedStream[], body: (planned: PlannedStream) => Promise<boolean>): Promise<void> {
    await eachInOrder(
      streams,
      ({ name }) => name,
      ({ upload }) => (upload === undefined ? [] : originsOf(upload.config)),
      (planned) => this.schedule(planned, () => body(planned)),
    );
  }

  private async schedule(planned: PlannedStream, work: () => Promise<boolean>): Promise<void> {
    const bytes = bytesOf(planned);
    if (!isSmall(planned)) await this.big.run(work);
    else if (this.isSequential) await this.ready.run(work, Math.max(maxInFlightBytes / maxPreparedStreams, bytes));
    else await this.link.run(bytes, work, (hasArrived) => (hasArrived ? bytes : 0));
  }
}

export function isSmall(planned: PlannedStream): boolean {
  return bytesOf(planned) <= maxSmallStreamBytes;
}

function bytesOf({ upload }: PlannedStream): number {
  return upload?.summary.archiveBytes ?? 0;
}
