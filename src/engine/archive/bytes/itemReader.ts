import { requireWithinLimit } from './limits';

/**
 * Parses the item at the start of `bytes[start..end)` and returns its size in bytes. The size may extend past `end`, in
 * which case the remainder is skipped. If more input is needed to determine the size, returns the required number of
 * bytes as a negative number. The function may modify the bytes of the item.
 */
type ReadItem = (bytes: Uint8Array, start: number, end: number) => number;

/**
 * Splits input slices of any size into items. Copies only items that span slices, and never more than `maxItemBytes`
 * bytes.
 */
export class ItemReader {
  private buffer = new Uint8Array(64);
  private bufferedBytes = 0;
  private requiredBytes = 0;
  private bytesToSkip = 0;

  constructor(
    private readonly read: ReadItem,
    private readonly maxItemBytes: number,
  ) {}

  /** Whether the input so far ends in the middle of an item. */
  get hasPartialItem(): boolean {
    return this.bufferedBytes > 0 || this.bytesToSkip > 0;
  }

  /** Returns the number of bytes that were used, which is less than their length only after about `maxItems` items. */
  write(bytes: Uint8Array, maxItems = bytes.length): number {
    let position = 0;
    let itemCount = 0;
    const end = bytes.length;
    while (position < end && itemCount < maxItems) {
      if (this.bytesToSkip > 0) {
        const skipped = Math.min(this.bytesToSkip, end - position);
        this.bytesToSkip -= skipped;
        position += skipped;
      } else if (this.bufferedBytes > 0) {
        position = this.continueBufferedItem(bytes, position);
      } else {
        const itemSize = this.read(bytes, position, end);
        if (itemSize > 0) {
          this.bytesToSkip = Math.max(0, itemSize - (end - position));
          position += itemSize;
          itemCount++;
        } else {
          this.requireBytes(-itemSize);
          this.appendToBuffer(bytes, position, end);
          position = end;
        }
      }
    }
    return Math.min(position, end);
  }

  /** Buffers more of the incomplete item, and parses it again once the required number of bytes is available. */
  private continueBufferedItem(bytes: Uint8Array, start: number): number {
    const position = Math.min(bytes.length, start + this.requiredBytes - this.bufferedBytes);
    this.appendToBuffer(bytes, start, position);
    if (this.bufferedBytes < this.requiredBytes) return position;
    const itemSize = this.read(this.buffer, 0, this.bufferedBytes);
    if (itemSize <= 0) {
      this.requireBytes(-itemSize);
      return position;
    }
    // The item may be shorter than the number of bytes requested for it, so rewind over the excess.
    const excessBytes = Math.max(0, this.bufferedBytes - itemSize);
    this.bytesToSkip = Math.max(0, itemSize - this.bufferedBytes);
    this.bufferedBytes = 0;
    return position - excessBytes;
  }

  private requireBytes(count: number): void {
    this.requiredBytes = requireWithinLimit(count, this.maxItemBytes, 'the size of a record');
    if (this.requiredBytes <= this.buffer.length) return;
    const grownBuffer = new Uint8Array(
      Math.min(this.maxItemBytes, Math.max(this.requiredBytes, 2 * this.buffer.length)),
    );
    grownBuffer.set(this.buffer.subarray(0, this.bufferedBytes));
    this.buffer = grownBuffer;
  }

  private appendToBuffer(bytes: Uint8Array, start: number, end: number): void {
    this.buffer.set(bytes.subarray(start, end), this.bufferedBytes);
    this.bufferedBytes += end - start;
  }
}
