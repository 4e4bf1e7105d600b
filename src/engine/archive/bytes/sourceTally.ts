import type { SourcePosition } from '../../model';

const sourceHeaderPrefix = Buffer.from('\r\nNats-Stream-Source:');

/**
 * Maximum total size of the stored source names in bytes, enough for about 100,000 typical sources. Further sources are
 * not tracked.
 */
const maxNameBytes = 8 * 1024 * 1024;

/** Tracks how far a sourcing stream has read each of its sources, based on the last message from each source. */
export class SourceTally {
  private readonly positions = new Map<string, { at: number; seq: string; identity: string | undefined }>();
  private remainingNameBytes = maxNameBytes;

  /**
   * Records the source position from a message's `Nats-Stream-Source` header, if the headers in `bytes[start..end)`
   * include one.
   *
   * @param at The message's sequence in the sourcing stream. It only needs to be precise enough to order messages.
   */
  add(at: number, bytes: Uint8Array, start: number, end: number): void {
    const headers = Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start);
    const headerOffset = headers.indexOf(sourceHeaderPrefix);
    if (headerOffset < 0) return;
    const from = headerOffset + sourceHeaderPrefix.length;
    const to = headers.indexOf('\r\n', from);
    // Format: `ORDERS 10 filter destination subject identity`. Servers before 2.15 omit the last field, and 2.9 and
    // earlier write only the first two.
    const [name = '', seq = '', filter, destination, , identity] = headers
      .toString('utf8', from, to < 0 ? headers.length : to)
      .trim()
      .split(' ');
    if (!/^\d{1,19}$/.test(seq)) return;
    const source = filter === undefined ? name : `${name} ${filter} ${destination}`;
    const previousPosition = this.positions.get(source);
    if (previousPosition === undefined) {
      if (this.remainingNameBytes < source.length) return;
      this.remainingNameBytes -= source.length;
    } else if (previousPosition.at > at) return;
    this.positions.set(source, { at, seq, identity });
  }

  /** Returns the position of each source that has a message in the stream. */
  listPositions(): SourcePosition[] {
    return [...this.positions].map(([source, { seq, identity }]) => {
      return { source, seq: BigInt(seq), ...(identity === undefined ? {} : { identity }) };
    });
  }
}
