import { settledWithin } from '../util/async/abort';

/** Size of the read-ahead buffer, which bridges slow reads. */
const readAheadBytes = 8 * 1024 * 1024;
/**
 * Time without new data from the disk after which a small piece of the held-back bytes is sent. The server aborts a
 * restore after 5 s without a chunk.
 */
const reserveReleaseDelayMs = 1500;
/** Bytes held back until the end of the file, and released in small pieces if the disk is slow. */
const reserveBytes = 256 * 1024;
const reservePieceBytes = 1024;

/**
 * Buffers a file ahead of an upload. The server aborts a restore after 5 s without a chunk, so the last buffered bytes
 * are held back until the end of the file is reached. If the disk stalls, those bytes are released one KiB at a time,
 * which keeps the restore alive for more than six minutes.
 */
export class ReadAhead {
  private readonly pieces: Uint8Array[] = [];
  private bufferedBytes = 0;
  private hasEnded = false;
  private failure: { error: unknown } | undefined;
  private pendingRead: Promise<void> | undefined;

  constructor(
    private readonly chunks: AsyncGenerator<Uint8Array, void>,
    private readonly pieceSize: number,
  ) {}

  /**
   * Resolves when the buffer is full or the file has ended.
   *
   * @throws any read error
   */
  async fill(): Promise<void> {
    while (!this.hasEnded && this.bufferedBytes < readAheadBytes) await this.read();
    if (this.failure !== undefined) throw this.failure.error;
  }

  /** Returns the first bytes of the file once they are buffered. They can span chunks, as in a rewritten archive. */
  peekLeadingBytes(bytes: number): Uint8Array {
    return Buffer.concat(this.pieces, Math.min(bytes, this.bufferedBytes));
  }

  /** Returns the next piece of at most `pieceSize` bytes, or undefined at the end. */
  async next(): Promise<Uint8Array | undefined> {
    for (;;) {
      if (this.failure !== undefined) throw this.failure.error;
      if (!this.hasEnded && this.bufferedBytes < readAheadBytes) void this.read();
      if (this.hasEnded) return this.take(this.pieceSize);
      if (this.bufferedBytes > reserveBytes)
        return this.take(Math.min(this.pieceSize, this.bufferedBytes - reserveBytes));
      const hasDataArrived = await settledWithin(this.read(), reserveReleaseDelayMs);
      if (!hasDataArrived && this.bufferedBytes > 0) return this.take(reservePieceBytes);
    }
  }

  private take(size: number): Uint8Array | undefined {
    const first = this.pieces[0];
    if (first === undefined) {
      if (this.failure !== undefined) throw this.failure.error;
      return undefined;
    }
    const piece = first.subarray(0, size);
    if (piece.length === first.length) this.pieces.shift();
    else this.pieces[0] = first.subarray(piece.length);
    this.bufferedBytes -= piece.length;
    return piece;
  }

  private read(): Promise<void> {
    this.pendingRead ??= this.readOnce().finally(() => (this.pendingRead = undefined));
    return this.pendingRead;
  }

  private async readOnce(): Promise<void> {
    try {
      const { done, value } = await this.chunks.next();
      if (done === true) {
        this.hasEnded = true;
        return;
      }
      this.pieces.push(value);
      this.bufferedBytes += value.length;
    } catch (error) {
      this.failure = { error };
      this.hasEnded = true;
    }
  }
}
