import { AtMost } from '../../util/atMost';

/** What a small stream has at most, in bytes. So much may always be on the way: a link of 0.5 Mbit/s takes it in 4 s. */
export const smallBytes = 256 * 1024;

/** What is on the way is to arrive within so many milliseconds. */
const arrivesWithinMs = 1000;

/**
 * Lets as many small streams be on their way over one connection as the link has just been seen to carry in a second. With more
 * each waits behind the others, and a server gives up a restore after 5 s without a chunk, and a client whose link has not taken
 * what waits for it in 10 s.
 */
export class SharedLink {
  private readonly streams: AtMost;
  private readonly bytes = new AtMost(smallBytes);
  private arrived = 0;

  /** @param most however quick the link is */
  constructor(
    private readonly most: { streams: number; bytes: number },
    private readonly now: () => number = () => performance.now(),
  ) {
    this.streams = new AtMost(most.streams);
  }

  /**
   * @param size what the stream may take at most, up to {@link smallBytes}
   * @param carried the bytes that have passed for sure; none tell nothing of the link
   */
  async carry<T>(size: number, transfer: () => Promise<T>, carried: (result: T) => number): Promise<T> {
    const measured = async () => {
      const [begin, arrivedBefore] = [this.now(), this.arrived];
      const result = await transfer();
      const bytes = carried(result);
      this.arrived += bytes;
      const inTime = ((this.arrived - arrivedBefore) * arrivesWithinMs) / Math.max(1, this.now() - begin);
      if (bytes > 0) this.bytes.resize(Math.max(smallBytes, Math.min(this.most.bytes, Math.floor(inTime))));
      return result;
    };
    return await this.streams.run(() => this.bytes.run(measured, size));
  }
}
