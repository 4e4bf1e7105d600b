import { originsOf } from '../../config/names/feeds';
import { smallAtOnce } from '../../transfer/threads/workerPool';
import { AtMost } from '../../util/atMost';
import { eachInOrder } from '../run/eachInOrder';
import { SharedLink, smallBytes } from '../run/sharedLink';
import type { PlannedStream } from './restorePlan';

/** What small streams have on their way together at most: whatever shares a route with them waits behind. */
const onTheWayBytes = 1024 * 1024;
/** Where they are sent one after the other: so many are ready or compared meanwhile, and fewer of the larger ones. */
const readyAtOnce = 16;

/** Which streams of a run are restored side by side. Of small ones many are, else most of the time is spent waiting. */
export class RestoreLanes {
  private readonly big: AtMost;
  private readonly ready = new AtMost(onTheWayBytes);
  private readonly link = new SharedLink({ streams: smallAtOnce, bytes: onTheWayBytes });

  /**
   * @param parallel big streams at once
   * @param inTurns only one is sent at a time
   */
  constructor(
    parallel: number,
    private readonly inTurns: boolean,
  ) {
    // One is sent and the next one is ready: what that has read ahead takes memory.
    this.big = new AtMost(inTurns ? Math.min(parallel, 2) : parallel);
  }

  /**
   * Calls `body` for every stream, for one that reads others of them when these are done.
   *
   * @param body tells whether all of the stream has reached the server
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
