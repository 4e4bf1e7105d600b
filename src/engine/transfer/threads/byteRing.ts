/** Positions of the change counter, the used byte count and the state in the ring buffer's shared header. */
const changeCounterIndex = 0;
const usedBytesIndex = 1;
const stateIndex = 2;
const headerBytes = 16;

/** States of the ring. */
const ringOpen = 0;
const ringEnded = 1;
const ringDropped = 2;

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
  private position = 0;
  private readonly slice = Buffer.allocUnsafeSlow(sliceBytes + wordBytes);

  /** @param memory Shared memory from {@link ByteRing.memory}. Each thread creates its own instance on it. */
  constructor(memory: SharedArrayBuffer) {
    this.header = new Int32Array(memory, 0, headerBytes / 4);
    this.data = Buffer.from(memory, headerBytes);
  }

  /** @param unused Memory of a ring that both threads have finished with. It is reused if it has the right size. */
  static memory(capacity: number, unused?: SharedArrayBuffer): SharedArrayBuffer {
    if (unused?.byteLength !== headerBytes + capacity) return new SharedArrayBuffer(headerBytes + capacity);
    new Uint8Array(unused, 0, headerBytes).fill(0);
    return unused;
  }

  get capacity(): number {
    return this.data.length;
  }

  /** Bytes that were written and not yet read. */
  get used(): number {
    return Atomics.load(this.header, usedBytesIndex);
  }

  /**
   * Writes all of the bytes. If they do not fit, blocks this thread until the reader frees space.
   *
   * @returns False if the reader consumed nothing for `timeoutMs`.
   */
  write(bytes: Uint8Array, timeoutMs: number): boolean {
    for (let bytesWritten = 0; bytesWritten < bytes.length;) {
      if (!this.waitUntil(() => this.used < this.capacity || this.hasState(ringDropped), timeoutMs)) return false;
      if (this.hasState(ringDropped)) return true;
      const freeBytes = Math.min(this.capacity - this.used, this.capacity - this.position, sliceBytes);
      const piece = bytes.subarray(bytesWritten, bytesWritten + freeBytes);
      const start = this.position % wordBytes;
      this.slice.set(piece, start);
      this.slice.copy(this.data, this.position, start, start + piece.length);
      this.advance(piece.length, piece.length);
      bytesWritten += piece.length;
    }
    return true;
  }

  /** Marks the end of the data. */
  end(): void {
    this.setState(ringEnded);
  }

  /** Discards the buffered data and all later writes. Either thread may call this. */
  drop(): void {
    this.setState(ringDropped);
  }

  /**
   * Waits for the next bytes, which are valid until the next call. Returns undefined at the end, or if the ring was
   * dropped.
   */
  next(): Uint8Array | undefined {
    this.waitUntil(() => this.used > 0 || !this.hasState(ringOpen), Infinity);
    if (this.hasState(ringDropped) || this.used === 0) return undefined;
    const length = Math.min(this.used, this.capacity - this.position, sliceBytes);
    // Copy the bytes, because not every API accepts shared memory, and their space in the ring is freed immediately.
    const start = this.position % wordBytes;
    this.data.copy(this.slice, start, this.position, this.position + length);
    this.advance(length, -length);
    return this.slice.subarray(start, start + length);
  }

  private hasState(ringState: number): boolean {
    return Atomics.load(this.header, stateIndex) === ringState;
  }

  private setState(ringState: number): void {
    Atomics.store(this.header, stateIndex, ringState);
    this.notify();
  }

  private advance(length: number, usedBytesDelta: number): void {
    this.position = (this.position + length) % this.capacity;
    Atomics.add(this.header, usedBytesIndex, usedBytesDelta);
    this.notify();
  }

  private notify(): void {
    Atomics.add(this.header, changeCounterIndex, 1);
    Atomics.notify(this.header, changeCounterIndex);
  }

  /**
   * Blocks until `condition` is true or the wait times out, and returns the final value of the condition. Every change
   * increments a counter after it is made, so no change is missed between the check and the wait.
   */
  private waitUntil(condition: () => boolean, timeoutMs: number): boolean {
    for (;;) {
      const changeCount = Atomics.load(this.header, changeCounterIndex);
      if (condition()) return true;
      if (Atomics.wait(this.header, changeCounterIndex, changeCount, timeoutMs) === 'timed-out') return condition();
    }
  }
}
