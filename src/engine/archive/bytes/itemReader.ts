import { withinLimit } from './limits';

/**
 * Parses the item at the start of `bytes[start..end)` and returns its size in bytes. The size may extend past `end`, in
 * which case the remainder is skipped. If more input is needed to determine the size, returns the required number of
 * bytes as a negative number. The function may modify the bytes of the item.
 */
export type ReadItem = (bytes: Uint8Array, start: number, end: number) => number;

/**
 * Splits input slices of any size into items. Copies only items that span slices, and never more than `maxItem` bytes.
 */
export class ItemReader {
  private held = new Uint8Array(64);
  private heldBytes = 0;
  private wanted = 0;
  private skip = 0;

  constructor(
    private readonly read: ReadItem,
    private readonly maxItem: number,
  ) {}

  /** Whether the input so far ends in the middle of an item. */
  get inItem(): boolean {
    return this.heldBytes > 0 || this.skip > 0;
  }

  write(bytes: Uint8Array): void {
    let position = 0;
    const end = bytes.length;
    while (position < end) {
      if (this.skip > 0) {
        const skipped = Math.min(this.skip, end - position);
        this.skip -= skipped;
        position += skipped;
      } else if (this.heldBytes > 0) {
        position = this.continueHeld(bytes, position);
      } else {
        const used = this.read(bytes, position, end);
        if (used > 0) {
          this.skip = Math.max(0, used - (end - position));
          position += used;
        } else {
          this.want(-used);
          this.hold(bytes, position, end);
          position = end;
        }
      }
    }
  }

  /** Buffers more of the incomplete item, and parses it again once the required number of bytes is available. */
  private continueHeld(bytes: Uint8Array, start: number): number {
    const position = Math.min(bytes.length, start + this.wanted - this.heldBytes);
    this.hold(bytes, start, position);
    if (this.heldBytes < this.wanted) return position;
    const used = this.read(this.held, 0, this.heldBytes);
    if (used <= 0) {
      this.want(-used);
      return position;
    }
    // The item may be shorter than the number of bytes requested for it, so rewind over the excess.
    const unused = Math.max(0, this.heldBytes - used);
    this.skip = Math.max(0, used - this.heldBytes);
    this.heldBytes = 0;
    return position - unused;
  }

  private want(count: number): void {
    this.wanted = withinLimit(count, this.maxItem, 'the size of a record');
    if (this.wanted <= this.held.length) return;
    const larger = new Uint8Array(Math.min(this.maxItem, Math.max(this.wanted, 2 * this.held.length)));
    larger.set(this.held.subarray(0, this.heldBytes));
    this.held = larger;
  }

  private hold(bytes: Uint8Array, start: number, end: number): void {
    this.held.set(bytes.subarray(start, end), this.heldBytes);
    this.heldBytes += end - start;
  }
}
