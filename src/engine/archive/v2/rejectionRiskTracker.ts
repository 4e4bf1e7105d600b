import type { ArchiveSummary } from '../../model';
import { uint64FromHalves } from '../bytes/integers';
import { isValidTtl } from '../bytes/messageTtl';

/**
 * Tracks the messages that could make a server reject an entire V2 archive. Sequences are passed as two 32-bit halves.
 */
export class RejectionRiskTracker {
  private largestMessageSize = -1;
  private largestMessageSeqHigh = 0;
  private largestMessageSeqLow = 0;
  private unreadableTtl: ArchiveSummary['unreadableTtl'];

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

  trackTtl(high: number, low: number, ttl: string): void {
    if (this.unreadableTtl === undefined && !isValidTtl(ttl))
      this.unreadableTtl = { seq: uint64FromHalves(high, low), ttl };
  }

  summarize(): Pick<ArchiveSummary, 'largest' | 'unreadableTtl'> {
    const {
      largestMessageSize: size,
      largestMessageSeqHigh: largestHigh,
      largestMessageSeqLow: largestLow,
      unreadableTtl,
    } = this;
    return {
      ...(size < 0 ? {} : { largest: { seq: uint64FromHalves(largestHigh, largestLow), size } }),
      ...(unreadableTtl === undefined ? {} : { unreadableTtl }),
    };
  }
}
