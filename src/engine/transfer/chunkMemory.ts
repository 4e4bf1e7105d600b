/**
 * The memory of one upload's chunks, read into again once the server has acknowledged them. A chunk lives long enough to grow old,
 * and to collect a new one for each MiB took almost half of an upload's processor time.
 */
export class ChunkMemory {
  private readonly own = new WeakSet<Uint8Array>();
  private readonly free: Buffer[] = [];
  /** Each with the bytes of the upload up to its end. */
  private readonly underWay: { chunk: Buffer; end: number }[] = [];

  /** Memory of this size that nobody else uses. */
  readonly allocate = (size: number): Buffer => {
    const used = this.free.pop();
    const chunk = used?.length === size ? used : Buffer.allocUnsafeSlow(size);
    this.own.add(chunk);
    return chunk;
  };

  /** The same chunks, which are all that is uploaded. What was cut or written anew since it was read is not used again. */
  async *follow(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
    let end = 0;
    for await (const chunk of chunks) {
      end += chunk.length;
      if (this.own.delete(chunk)) this.underWay.push({ chunk: chunk as Buffer, end });
      yield chunk;
    }
  }

  /** The server has so many bytes of the upload. */
  acknowledged(bytes: number): void {
    for (let first = this.underWay[0]; first !== undefined && first.end <= bytes; first = this.underWay[0]) {
      this.underWay.shift();
      this.free.push(first.chunk);
    }
  }
}
