/** Places in the shared header. */
const [signal, usedBytes, state] = [0, 1, 2];
const headerBytes = 16;

/** What the writer said last. */
const [open, ended, dropped] = [0, 1, 2];

/** The most that is copied, and that {@link ByteRing.next} gives, at once. */
const sliceBytes = 256 * 1024;
/**
 * To and from shared memory the engine copies words of so many bytes, and single bytes, at a tenth of the speed, where the two
 * sides do not lie alike in their words. So what is on this side lies as it does in the ring.
 */
const wordBytes = 8;

/**
 * Bytes on their way from one thread to another, in memory that both have and that never grows. One thread writes, one
 * reads; whoever has to wait does so without its event loop.
 */
export class ByteRing {
  private readonly header: Int32Array;
  private readonly data: Buffer;
  /** Of this side: where it writes or reads next. */
  private at = 0;
  private readonly slice = Buffer.allocUnsafeSlow(sliceBytes + wordBytes);

  /** @param memory from {@link ByteRing.memory}; each thread makes a ring of its own on it */
  constructor(memory: SharedArrayBuffer) {
    this.header = new Int32Array(memory, 0, headerBytes / 4);
    this.data = Buffer.from(memory, headerBytes);
  }

  static memory(capacity: number): SharedArrayBuffer {
    return new SharedArrayBuffer(headerBytes + capacity);
  }

  get capacity(): number {
    return this.data.length;
  }

  /** Bytes that were written and not yet read. */
  get used(): number {
    return Atomics.load(this.header, usedBytes);
  }

  /**
   * Takes all of the bytes, also more than there is room for: then it waits for the reader, and this thread does nothing
   * else meanwhile.
   *
   * @returns whether they were taken; not if the reader took nothing for `patienceMs`
   */
  write(bytes: Uint8Array, patienceMs: number): boolean {
    for (let done = 0; done < bytes.length;) {
      if (!this.waitUntil(() => this.used < this.capacity || this.is(dropped), patienceMs)) return false;
      if (this.is(dropped)) return true;
      const room = Math.min(this.capacity - this.used, this.capacity - this.at, sliceBytes);
      const piece = bytes.subarray(done, done + room);
      const start = this.at % wordBytes;
      this.slice.set(piece, start);
      this.slice.copy(this.data, this.at, start, start + piece.length);
      this.advance(piece.length, piece.length);
      done += piece.length;
    }
    return true;
  }

  /** Says that nothing follows. */
  end(): void {
    this.become(ended);
  }

  /** Either side: what is in the ring, or comes later, is of no use any more. */
  drop(): void {
    this.become(dropped);
  }

  /** Waits for the next bytes, which are good until the next call; undefined at the end, and once all is dropped. */
  next(): Uint8Array | undefined {
    this.waitUntil(() => this.used > 0 || !this.is(open), Infinity);
    if (this.is(dropped) || this.used === 0) return undefined;
    const length = Math.min(this.used, this.capacity - this.at, sliceBytes);
    // A copy: not everything that takes bytes takes shared ones, and their place is free at once.
    const start = this.at % wordBytes;
    this.data.copy(this.slice, start, this.at, this.at + length);
    this.advance(length, -length);
    return this.slice.subarray(start, start + length);
  }

  private is(which: number): boolean {
    return Atomics.load(this.header, state) === which;
  }

  private become(which: number): void {
    Atomics.store(this.header, state, which);
    this.tell();
  }

  private advance(length: number, more: number): void {
    this.at = (this.at + length) % this.capacity;
    Atomics.add(this.header, usedBytes, more);
    this.tell();
  }

  private tell(): void {
    Atomics.add(this.header, signal, 1);
    Atomics.notify(this.header, signal);
  }

  /** Every change is signalled after it was made, so that none is missed between a look and the wait. */
  private waitUntil(isSo: () => boolean, patienceMs: number): boolean {
    for (;;) {
      const seen = Atomics.load(this.header, signal);
      if (isSo()) return true;
      if (Atomics.wait(this.header, signal, seen, patienceMs) === 'timed-out') return isSo();
    }
  }
}
