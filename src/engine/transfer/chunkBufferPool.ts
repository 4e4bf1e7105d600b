/**
 * A buffer pool for the chunks of one upload. A buffer is reused once the server has acknowledged it. Chunks live long
 * enough to reach the old generation, and garbage-collecting a new one for each MiB took almost half of an upload's CPU
 * time.
 */
export class ChunkBufferPool {
  private readonly allocatedBuffers = new WeakSet<Uint8Array>();
  private readonly freeBuffers: Buffer[] = [];
  /** Chunks in flight, each with the upload offset at which it ends. */
  private readonly inFlight: { chunk: Buffer; end: number }[] = [];

  /** Returns an unused buffer of the given size. */
  readonly allocate = (size: number): Buffer => {
    const recycledBuffer = this.freeBuffers.pop();
    const chunk = recycledBuffer?.length === size ? recycledBuffer : Buffer.allocUnsafeSlow(size);
    this.allocatedBuffers.add(chunk);
    return chunk;
  };

  /**
   * Yields the chunks unchanged and records the upload offset of each, so `chunks` must cover the complete upload. The
   * buffer of a chunk that was sliced or rewritten after it was read is not reused.
   */
  async *track(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
    let end = 0;
    for await (const chunk of chunks) {
      end += chunk.length;
      if (this.allocatedBuffers.delete(chunk)) this.inFlight.push({ chunk: chunk as Buffer, end });
      yield chunk;
    }
  }

  /** Frees the buffers within the first `bytes` bytes of the upload, which the server has acknowledged. */
  releaseAcknowledged(bytes: number): void {
    for (let first = this.inFlight[0]; first !== undefined && first.end <= bytes; first = this.inFlight[0]) {
      this.inFlight.shift();
      this.freeBuffers.push(first.chunk);
    }
  }
}
