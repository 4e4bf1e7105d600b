import type { ArchiveSummary } from '../../model';
import { uint64FromHalves } from '../bytes/integers';
import { parseTtlSeconds } from '../bytes/messageTtl';

/**
 * Tracks the messages that a server could drop, or that could make it reject an entire V2 archive. Sequences are passed as two
 * 32-bit halves.
 */
export class RejectionRiskTracker {
  private largestMessageSize = -1;
  private largestMessageSeqHigh = 0;
  private largestMessageSeqLow = 0;
  private unreadableTtl: ArchiveSummary['unreadableTtl'];
  private firstExpiryTime = Infinity;

  /**
   * Records a message if it is the largest so far.
   *
   * @param size Combined size of the headers and body in bytes.
   */
  trackSize(high: number, low: number, size: number): void {
    if (size <= this.largestMessageSize) return;
    this.largestMessageSize = size;
    this.largestMessageSeqHigh = high;
    this.largestMessageSeqLow = low;
  }

  /** @param time The message's timestamp in nanoseconds. */
  trackTtl(high: number, low: number, ttl: string, time: number): void {
    const seconds = parseTtlSeconds(ttl);
    if (seconds === undefined) this.unreadableTtl ??= { seq: uint64FromHalves(high, low), ttl };
    else if (seconds > 0) this.firstExpiryTime = Math.min(this.firstExpiryTime, time / 1e6 + seconds * 1000);
  }

  summarize(): Pick<ArchiveSummary, 'largest' | 'unreadableTtl' | 'firstExpiryTime'> {
    const {
      largestMessageSize: size,
      largestMessageSeqHigh: largestHigh,
      largestMessageSeqLow: largestLow,
      unreadableTtl,
      firstExpiryTime,
    } = this;
    return {
      ...(size < 0 ? {} : { largest: { seq: uint64FromHalves(largestHigh, largestLow), size } }),
      ...(unreadableTtl === undefined ? {} : { unreadableTtl }),
      ...(firstExpiryTime === Infinity ? {} : { firstExpiryTime }),
    };
  }
}
