import type { ArchiveSummary } from '../../model';
import { isReadableTtl } from '../bytes/messageTtl';
import { wholeNumber } from '../bytes/wholeNumber';

/**
 * Tracks the messages that could make a server reject an entire V2 archive. Sequences are passed as two 32-bit halves.
 */
export class LimitingMessages {
  private largest = -1;
  private largestHigh = 0;
  private largestLow = 0;
  private unreadableTtl: ArchiveSummary['unreadableTtl'];

  /** @param size Combined size of the headers and body in bytes. */
  keepSize(high: number, low: number, size: number): void {
    if (size <= this.largest) return;
    this.largest = size;
    this.largestHigh = high;
    this.largestLow = low;
  }

  keepTtl(high: number, low: number, ttl: string): void {
    if (this.unreadableTtl === undefined && !isReadableTtl(ttl))
      this.unreadableTtl = { seq: wholeNumber(high, low), ttl };
  }

  found(): Pick<ArchiveSummary, 'largest' | 'unreadableTtl'> {
    const { largest: size, largestHigh, largestLow, unreadableTtl } = this;
    return {
      ...(size < 0 ? {} : { largest: { seq: wholeNumber(largestHigh, largestLow), size } }),
      ...(unreadableTtl === undefined ? {} : { unreadableTtl }),
    };
  }
}
