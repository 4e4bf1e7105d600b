import { originsOf } from '../../config/names/feeds';
import { smallAtOnce } from '../../transfer/threads/workerPool';
import { AtMost } from '../../util/atMost';
import { eachInOrder } from '../run/eachInOrder';
import { SharedLink, smallBytes } from '../run/sharedLink';
import type { PlannedStream } from './restorePlan';

/**
 * Maximum total bytes in flight for small streams. Other traffic that shares a route with them is queued behind this
 * data.
 */
const onTheWayBytes = 1024 * 1024;
/**
 * Maximum number of small streams that are being prepared or compared while uploads run sequentially. Larger streams
 * lower this number.
 */
const readyAtOnce = 16;

/**
 * Decides which streams of a run are restored concurrently. Many small streams run together, because most of the time
 * would otherwise be spent waiting for replies.
 */
export class RestoreLanes {
  private readonly big: AtMost;
  private readonly ready = new AtMost(onTheWayBytes);
  private readonly link = new SharedLink({ streams: smallAtOnce, bytes: onTheWayBytes });

  /**
   * @param parallel Maximum number of large streams that are restored concurrently.
   * @param inTurns Whether only one stream is uploaded at a time.
   */
  constructor(
    parallel: number,
    private readonly inTurns: boolean,
  ) {
    // Allow one uploading stream and one prepared stream, because the read-ahead of a prepared stream uses memory.
    this.big = new AtMost(inTurns ? Math.min(parallel, 2) : parallel);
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
      (planned) => this.inLane(planned, () => body(planned)),
    );
  }

  private async inLane(planned: PlannedStream, work: () => Promise<boolean>): Promise<void> {
    const bytes = bytesOf(planned);
    if (!isSmall(planned)) await this.big.run(work);
    else if (this.inTurns) await this.ready.run(work, Math.max(onTheWayBytes / readyAtOnce, bytes));
    else await this.link.carry(bytes, work, (hasArrived) => (hasArrived ? bytes : 0));
  }
}

export function isSmall(planned: PlannedStream): boolean {
  return bytesOf(planned) <= smallBytes;
}

function bytesOf({ upload }: PlannedStream): number {
  return upload?.summary.archiveBytes ?? 0;
}
