import { AtMost } from '../../util/atMost';

/**
 * Maximum size of a small stream in bytes. This much data may always be in flight: a 0.5 Mbit/s network transfers it in
 * 4 s.
 */
export const smallBytes = 256 * 1024;

/** Target time for all in-flight data to arrive, in milliseconds. */
const arrivesWithinMs = 1000;

/**
 * Limits the small streams in flight on one connection to the amount of data that the network recently transferred in
 * one second. More would queue behind each other and cause timeouts: the server aborts a restore after 5 s without a
 * chunk, and drops a client that has not received its pending data within 10 s.
 */
export class SharedLink {
  private readonly streams: AtMost;
  private readonly bytes = new AtMost(smallBytes);
  private arrived = 0;

  /** @param most Upper limits that apply regardless of throughput. */
  constructor(
    private readonly most: { streams: number; bytes: number },
    private readonly now: () => number = () => performance.now(),
  ) {
    this.streams = new AtMost(most.streams);
  }

  /**
   * Runs a transfer when capacity is available, and adjusts the limit to the measured throughput.
   *
   * @param size Maximum size of the stream, up to {@link smallBytes}.
   * @param carried Returns the number of bytes known to have been transferred. Zero leaves the limit unchanged.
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
