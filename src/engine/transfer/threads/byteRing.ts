/** Indexes into the shared header. */
const [signal, usedBytes, state] = [0, 1, 2];
const headerBytes = 16;

/** States of the ring. */
const [open, ended, dropped] = [0, 1, 2];

/** Maximum bytes per copy, and per result of {@link ByteRing.next}. */
const sliceBytes = 256 * 1024;
/**
 * Word size in which V8 copies to and from shared memory. If source and target are aligned differently, it copies
 * single bytes at a tenth of the speed, so the local buffer uses the same alignment as the ring.
 */
const wordBytes = 8;

/**
 * A fixed-size ring buffer in shared memory, with one writing thread and one reading thread. Waiting blocks the thread,
 * including its event loop.
 */
export class ByteRing {
  private readonly header: Int32Array;
  private readonly data: Buffer;
  /** This thread's next read or write position. */
  private at = 0;
  private readonly slice = Buffer.allocUnsafeSlow(sliceBytes + wordBytes);

  /** @param memory Shared memory from {@link ByteRing.memory}. Each thread creates its own instance on it. */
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
   * Writes all of the bytes. If they do not fit, blocks this thread until the reader frees space.
   *
   * @returns False if the reader consumed nothing for `timeoutMs`.
   */
  write(bytes: Uint8Array, timeoutMs: number): boolean {
    for (let done = 0; done < bytes.length;) {
      if (!this.waitUntil(() => this.used < this.capacity || this.is(dropped), timeoutMs)) return false;
      if (this.is(dropped)) return true;
      const freeBytes = Math.min(this.capacity - this.used, this.capacity - this.at, sliceBytes);
      const piece = bytes.subarray(done, done + freeBytes);
      const start = this.at % wordBytes;
      this.slice.set(piece, start);
      this.slice.copy(this.data, this.at, start, start + piece.length);
      this.advance(piece.length, piece.length);
      done += piece.length;
    }
    return true;
  }

  /** Marks the end of the data. */
  end(): void {
    this.setState(ended);
  }

  /** Discards the buffered data and all later writes. Either thread may call this. */
  drop(): void {
    this.setState(dropped);
  }

  /**
   * Waits for the next bytes, which are valid until the next call. Returns undefined at the end, or if the ring was
   * dropped.
   */
  next(): Uint8Array | undefined {
    this.waitUntil(() => this.used > 0 || !this.is(open), Infinity);
    if (this.is(dropped) || this.used === 0) return undefined;
    const length = Math.min(this.used, this.capacity - this.at, sliceBytes);
    // Copy the bytes, because not every API accepts shared memory, and their space in the ring is freed immediately.
    const start = this.at % wordBytes;
    this.data.copy(this.slice, start, this.at, this.at + length);
    this.advance(length, -length);
    return this.slice.subarray(start, start + length);
  }

  private is(which: number): boolean {
    return Atomics.load(this.header, state) === which;
  }

  private setState(which: number): void {
    Atomics.store(this.header, state, which);
    this.notify();
  }

  private advance(length: number, more: number): void {
    this.at = (this.at + length) % this.capacity;
    Atomics.add(this.header, usedBytes, more);
    this.notify();
  }

  private notify(): void {
    Atomics.add(this.header, signal, 1);
    Atomics.notify(this.header, signal);
  }

  /**
   * Blocks until a condition is true or the wait times out. Every change is signaled after it is made, so none is
   * missed between the check and the wait.
   */
  private waitUntil(condition: () => boolean, timeoutMs: number): boolean {
    for (;;) {
      const seen = Atomics.load(this.header, signal);
      if (condition()) return true;
      if (Atomics.wait(this.header, signal, seen, timeoutMs) === 'timed-out') return condition();
    }
  }
}
