import type { MessagePart } from '../../model';
import { uint64FromHalves } from './uint64';

const maxParts = 1024;

/**
 * Groups the messages of an archive into at most 1,024 parts, using constant memory. When the limit is reached,
 * adjacent parts are merged in pairs.
 */
export class MessageParts {
  private readonly sizes = new Float64Array(maxParts);
  private readonly bytes = new Float64Array(maxParts);
  /** Oldest timestamp of each part, in nanoseconds since the Unix epoch (approximate). */
  private readonly oldest = new Float64Array(maxParts);
  private readonly lastHigh = new Uint32Array(maxParts);
  private readonly lastLow = new Uint32Array(maxParts);
  private count = 0;
  private partSize = 1;
  /** Number of messages that still fit into the last part. */
  private remainingInPart = 0;

  /**
   * Adds a message. `high` and `low` are the 32-bit halves of its sequence, which must be greater than the previous
   * one.
   */
  add(high: number, low: number, bytes: number, nanoseconds: number): void {
    if (this.remainingInPart === 0) this.begin(nanoseconds);
    const at = this.count - 1;
    this.sizes[at]! += 1;
    this.bytes[at]! += bytes;
    if (nanoseconds < this.oldest[at]!) this.oldest[at] = nanoseconds;
    this.lastHigh[at] = high;
    this.lastLow[at] = low;
    this.remainingInPart--;
  }

  /** Returns the last sequence of each part. */
  ends(): bigint[] {
    return Array.from({ length: this.count }, (_, at) => uint64FromHalves(this.lastHigh[at]!, this.lastLow[at]!));
  }

  /** Returns the number of messages in each part. */
  messages(): number[] {
    return [...this.sizes.subarray(0, this.count)];
  }

  /**
   * Returns the non-empty parts.
   *
   * @param kept Number of live messages in each part. Their size is unknown, so byte counts include deleted messages.
   */
  parts(kept: readonly number[]): MessagePart[] {
    return kept.flatMap((messages, at) =>
      messages === 0 ? [] : [{ messages, bytes: this.bytes[at]!, oldest: this.oldest[at]! / 1e6 }],
    );
  }

  private begin(nanoseconds: number): void {
    if (this.count === maxParts) this.halve();
    const at = this.count++;
    this.sizes[at] = 0;
    this.bytes[at] = 0;
    this.oldest[at] = nanoseconds;
    this.remainingInPart = this.partSize;
  }

  private halve(): void {
    for (let at = 0; at < maxParts; at += 2) {
      const to = at / 2;
      this.sizes[to] = this.sizes[at]! + this.sizes[at + 1]!;
      this.bytes[to] = this.bytes[at]! + this.bytes[at + 1]!;
      this.oldest[to] = Math.min(this.oldest[at]!, this.oldest[at + 1]!);
      this.lastHigh[to] = this.lastHigh[at + 1]!;
      this.lastLow[to] = this.lastLow[at + 1]!;
    }
    this.count = maxParts / 2;
    this.partSize *= 2;
  }
}
