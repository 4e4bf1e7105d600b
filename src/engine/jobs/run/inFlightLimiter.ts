import { isBackupError } from '../../errors';
import { Semaphore } from '../../util/async/semaphore';
import { TransferSlot } from './transferSlot';

/**
 * Maximum size of a small stream in bytes. This much data may always be in flight: a 0.5 Mbit/s network transfers it in
 * 4 s.
 */
export const maxSmallStreamBytes = 256 * 1024;

/** Target time for all in-flight data to arrive, in milliseconds. */
const targetLatencyMs = 1000;

/**
 * Limits the small streams in flight on one connection to the amount of data that the network recently transferred in
 * one second. More would queue behind each other and cause timeouts: the server aborts a restore after 5 s without a
 * chunk, and drops a client that has not received its pending data within 10 s.
 */
export class InFlightLimiter {
  private readonly streams: Semaphore;
  private readonly bytes = new Semaphore(maxSmallStreamBytes);
  private totalTransferredBytes = 0;
  /**
   * Upper limit in bytes, which each lost connection lowers permanently. A server drops a client for which more than
   * `max_pending` bytes are waiting, however fast the network is, and reports neither that limit nor the reason.
   */
  private ceiling: number;

  /**
   * Creates a limiter that initially allows {@link maxSmallStreamBytes} in flight.
   *
   * @param limits Upper limits that apply regardless of throughput.
   */
  constructor(
    limits: { streams: number; bytes: number },
    private readonly now: () => number = () => performance.now(),
  ) {
    this.streams = new Semaphore(limits.streams);
    this.ceiling = limits.bytes;
  }

  /**
   * Runs a transfer when capacity is available, and adjusts the limit to the measured throughput.
   *
   * @param size Maximum size of the stream. If it exceeds the current limit, the stream is transferred alone.
   * @param transferredBytes Returns the number of bytes known to have been transferred. Zero leaves the limit unchanged.
   */
  async run<T>(size: number, transfer: () => Promise<T>, transferredBytes: (result: T) => number): Promise<T> {
    const release = await this.acquire(size, false);
    // The transfers that fail together lower the ceiling only once.
    const loweredCeiling = this.ceiling / 4;
    let bytes = 0;
    try {
      const result = await transfer();
      bytes = transferredBytes(result);
      return result;
    } catch (error) {
      // The network may have become so slow that no transfer arrives to measure it.
      this.bytes.resize(maxSmallStreamBytes);
      if (isBackupError(error) && error.code === 'connectionLost')
        this.ceiling = Math.min(this.ceiling, loweredCeiling);
      throw error;
    } finally {
      release(bytes);
    }
  }

  /** Creates the slot of a stream. If `size` exceeds the current limit, the stream is transferred alone. */
  createSlot(size: number): TransferSlot {
    return new TransferSlot(async (isUrgent) => {
      const release = await this.acquire(size, isUrgent);
      return (hasArrived) => release(hasArrived ? size : 0);
    });
  }

  private async acquire(size: number, isUrgent: boolean): Promise<(transferredBytes: number) => void> {
    const releaseStream = await this.streams.acquire(1, isUrgent);
    const releaseBytes = await this.bytes.acquire(size, isUrgent);
    const startTime = this.now();
    const transferredBefore = this.totalTransferredBytes;
    return (bytes) => {
      this.totalTransferredBytes += bytes;
      const bytesPerWindow =
        ((this.totalTransferredBytes - transferredBefore) * targetLatencyMs) / Math.max(1, this.now() - startTime);
      if (bytes > 0)
        this.bytes.resize(Math.max(maxSmallStreamBytes, Math.floor(Math.min(this.ceiling, bytesPerWindow))));
      releaseBytes();
      releaseStream();
    };
  }
}
