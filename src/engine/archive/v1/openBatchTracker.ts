import type { ArchiveSummary } from '../../model';
import { readOpenBatch } from '../../util/atomicBatch';

/** Keeps the headers of the newest record, because a V1 archive does not declare its last sequence in advance. */
export class OpenBatchTracker {
  private seq = 0;
  private buffer = new Uint8Array(0);
  private size = 0;

  /** Records a message with the headers in `bytes[start..end)`. */
  add(seq: number, bytes: Uint8Array, start: number, end: number): void {
    if (seq < this.seq) return;
    this.seq = seq;
    this.size = end - start;
    if (this.size > this.buffer.length) this.buffer = new Uint8Array(2 * this.size);
    this.buffer.set(bytes.subarray(start, end));
  }

  /** Returns the atomic batch that the message at the last sequence of the blocks leaves open. */
  find(lastSeq: bigint): ArchiveSummary['openBatch'] {
    const place = Number(lastSeq) === this.seq ? readOpenBatch(this.buffer.subarray(0, this.size)) : undefined;
    return place && { ...place, seq: lastSeq };
  }
}
