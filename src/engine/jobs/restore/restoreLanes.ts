import { originsOf } from '../../config/names/feeds';
import { AtMost } from '../../util/atMost';
import { eachInOrder } from '../run/eachInOrder';
import type { PlannedStream } from './restorePlan';

/** What a small stream has at most, in bytes of its archive. Many of these are under way at once, else most of the time is spent waiting. */
const smallBytes = 256 * 1024;
/** What small streams may have on their way together. The server gives up each that it has nothing of for 5 s, however slow the link. */
const onTheWayBytes = 1024 * 1024;
/** How many small streams that is at most; and where they are sent one after the other, how many are ready or compared meanwhile. */
const [smallAtOnce, readyAtOnce] = [64, 16];

/** Which streams of a run are restored side by side. */
export class RestoreLanes {
  private readonly big: AtMost;
  private readonly small = new AtMost(onTheWayBytes);
  private readonly leastShare: number;

  /**
   * @param parallel big streams at once
   * @param inTurns only one is sent at a time
   */
  constructor(parallel: number, inTurns: boolean) {
    // One is sent and the next one is ready: what that has read ahead takes memory.
    this.big = new AtMost(inTurns ? Math.min(parallel, 2) : parallel);
    this.leastShare = onTheWayBytes / (inTurns ? readyAtOnce : smallAtOnce);
  }

  /** Calls `body` for every stream, for one that reads others of them when these are done. */
  async each(streams: readonly PlannedStream[], body: (planned: PlannedStream) => Promise<void>): Promise<void> {
    await eachInOrder(
      streams,
      ({ name }) => name,
      ({ upload }) => (upload === undefined ? [] : originsOf(upload.config)),
      (planned) => this.inLane(planned, () => body(planned)),
    );
  }

  private async inLane(planned: PlannedStream, work: () => Promise<void>): Promise<void> {
    if (!isSmall(planned)) return await this.big.run(work);
    await this.small.run(work, Math.max(this.leastShare, bytesOf(planned)));
  }
}

export function isSmall(planned: PlannedStream): boolean {
  return bytesOf(planned) <= smallBytes;
}

function bytesOf({ upload }: PlannedStream): number {
  return upload?.summary.archiveBytes ?? 0;
}
