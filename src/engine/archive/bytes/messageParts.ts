import type { MessagePart } from '../../model';
import { uint64FromHalves } from './integers';

const maxParts = 1024;

/**
 * Groups the messages of an archive into at most 1,024 parts, using constant memory. When the limit is reached,
 * adjacent parts are merged in pairs.
 */
export class MessageParts {
  private readonly messageCounts = new Float64Array(maxParts);
  private readonly bytes = new Float64Array(maxParts);
  /** Approximate timestamp of the oldest message in each part, in nanoseconds since the Unix epoch. */
  private readonly oldestTimestamps = new Float64Array(maxParts);
  private readonly lastSeqHigh = new Uint32Array(maxParts);
  private readonly lastSeqLow = new Uint32Array(maxParts);
  private count = 0;
  private partSize = 1;
  /** Number of messages that still fit into the last part. */
  private remainingInPart = 0;

  /**
   * Adds a message. `high` and `low` are the 32-bit halves of its sequence, which must be greater than the previous
   * one.
   */
  add(high: number, low: number, bytes: number, nanoseconds: number): void {
    if (this.remainingInPart === 0) this.startPart(nanoseconds);
    const at = this.count - 1;
    this.messageCounts[at]! += 1;
    this.bytes[at]! += bytes;
    if (nanoseconds < this.oldestTimestamps[at]!) this.oldestTimestamps[at] = nanoseconds;
    this.lastSeqHigh[at] = high;
    this.lastSeqLow[at] = low;
    this.remainingInPart--;
  }

  /** Returns the last sequence of each part. */
  lastSequences(): bigint[] {
    return Array.from({ length: this.count }, (_, at) => uint64FromHalves(this.lastSeqHigh[at]!, this.lastSeqLow[at]!));
  }

  /** Returns the number of messages in each part. */
  countsPerPart(): number[] {
    return [...this.messageCounts.subarray(0, this.count)];
  }

  /**
   * Returns the message count, size and oldest timestamp of each part that still has live messages.
   *
   * @param liveCounts Number of live messages in each part. The size of only the live messages is unknown, so the
   * returned byte counts include deleted messages.
   */
  parts(liveCounts: readonly number[]): MessagePart[] {
    return liveCounts.flatMap((messages, at) =>
      messages === 0 ? [] : [{ messages, bytes: this.bytes[at]!, oldest: this.oldestTimestamps[at]! / 1e6 }],
    );
  }

  private startPart(nanoseconds: number): void {
    if (this.count === maxParts) this.mergeAdjacentParts();
    const at = this.count++;
    this.messageCounts[at] = 0;
    this.bytes[at] = 0;
    this.oldestTimestamps[at] = nanoseconds;
    this.remainingInPart = this.partSize;
  }

  private mergeAdjacentParts(): void {
    for (let at = 0; at < maxParts; at += 2) {
      const to = at / 2;
      this.messageCounts[to] = this.messageCounts[at]! + this.messageCounts[at + 1]!;
      this.bytes[to] = this.bytes[at]! + this.bytes[at + 1]!;
      this.oldestTimestamps[to] = Math.min(this.oldestTimestamps[at]!, this.oldestTimestamps[at + 1]!);
      this.lastSeqHigh[to] = this.lastSeqHigh[at + 1]!;
      this.lastSeqLow[to] = this.lastSeqLow[at + 1]!;
    }
    this.count = maxParts / 2;
    this.partSize *= 2;
  }
}
