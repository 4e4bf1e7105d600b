import { originStreamNamesOf } from '../../../config/names/origins';
import { maxSmallTransfersPerWorker } from '../../../transfer/threads/workerPool';
import { Semaphore } from '../../../util/async/semaphore';
import { runInDependencyOrder } from '../../run/runInDependencyOrder';
import { InFlightLimiter, maxSmallStreamBytes } from '../../run/inFlightLimiter';
import { TransferSlot } from '../../run/transferSlot';
import type { PlannedStream } from '../plan/restorePlan';

/**
 * Maximum total bytes in flight for small streams. Other traffic that shares a route with them is queued behind this
 * data.
 */
export const maxInFlightBytes = 1024 * 1024;
/**
 * Maximum total size of the streams that wait together. Each can have a temporary copy, and its replicas catch up at a time that
 * the server chooses, on the routes that also carry the next uploads.
 */
export const maxBytesInProgress = 256 * 1024 * 1024;
/**
 * Maximum number of small streams that are being prepared while uploads run sequentially. Fewer are allowed
 * if their archives together exceed `maxInFlightBytes`.
 */
const maxPreparedStreams = 16;

/**
 * Decides which streams of a run are restored concurrently. Many small streams run together, because most of the time
 * would otherwise be spent waiting for replies. A stream that has been uploaded leaves its slot to the next one.
 */
export class RestoreScheduler {
  private readonly smallInProgress = new Semaphore(maxSmallTransfersPerWorker);
  private readonly largeInProgress = new Semaphore(maxBytesInProgress);
  private readonly largeStreamSemaphore: Semaphore;
  private readonly preparedBytesSemaphore = new Semaphore(maxInFlightBytes);
  private readonly inFlightLimiter = new InFlightLimiter({
    streams: maxSmallTransfersPerWorker,
    bytes: maxInFlightBytes,
  });

  /**
   * Creates a scheduler for one restore run.
   *
   * @param parallel Maximum number of large streams that are uploaded concurrently.
   * @param isSequential Whether only one stream is uploaded at a time.
   */
  constructor(
    private readonly parallel: number,
    private readonly isSequential: boolean,
  ) {
    // Allow one uploading stream and one prepared stream, because the read-ahead of a prepared stream uses memory.
    this.largeStreamSemaphore = new Semaphore(isSequential ? Math.min(parallel, 2) : parallel);
  }

  /**
   * Calls `body` for every stream. A stream that mirrors or sources others in the list starts after they have finished.
   *
   * @param body Starts with the stream's slot held, and may release it.
   */
  async runAll(
    streams: readonly PlannedStream[],
    body: (planned: PlannedStream, slot: TransferSlot) => Promise<void>,
  ): Promise<void> {
    await runInDependencyOrder(
      streams,
      ({ name }) => name,
      ({ upload }) => (upload === undefined ? [] : originStreamNamesOf(upload.config)),
      (planned) => this.schedule(planned, (slot) => body(planned, slot)),
    );
  }

  private async schedule(planned: PlannedStream, work: (slot: TransferSlot) => Promise<void>): Promise<void> {
    const slot = this.createSlot(planned);
    const run = async () => {
      await slot.acquire();
      await work(slot).finally(() => slot.release());
    };
    if (isSmallUpload(planned)) return await this.smallInProgress.run(run);
    const minShare = maxBytesInProgress / (this.parallel > 1 ? maxSmallTransfersPerWorker : 1);
    const maxShare = Math.floor(maxBytesInProgress / this.parallel);
    await this.largeInProgress.run(run, Math.min(maxShare, Math.max(minShare, planned.upload?.summary.bytes ?? 0)));
  }

  private createSlot(planned: PlannedStream): TransferSlot {
    const bytes = archiveBytesOf(planned);
    if (!isSmallUpload(planned)) return new TransferSlot((isUrgent) => this.largeStreamSemaphore.acquire(1, isUrgent));
    if (!this.isSequential) return this.inFlightLimiter.createSlot(bytes);
    const share = Math.max(maxInFlightBytes / maxPreparedStreams, bytes);
    return new TransferSlot((isUrgent) => this.preparedBytesSemaphore.acquire(share, isUrgent));
  }
}

export function isSmallUpload(planned: PlannedStream): boolean {
  return archiveBytesOf(planned) <= maxSmallStreamBytes;
}

function archiveBytesOf({ upload }: PlannedStream): number {
  return upload?.summary.archiveBytes ?? 0;
}
