import type { MessageRecord } from './messageRecord';

/**
 * Collects the records of one decoded chunk in memory that outlives the decoder's buffer. It copies the chunk once,
 * which is much faster than a copy for each record.
 */
export class BatchCollector {
  private records: MessageRecord[] = [];
  private memory = Buffer.alloc(0);
  private slice: Buffer | undefined;

  /** @param reusesMemory Whether each batch may overwrite the previous one. */
  constructor(private readonly reusesMemory: boolean) {}

  /** Returns a copy of a decoded chunk. Call it once for each batch. */
  copyChunk(plain: Uint8Array): Buffer {
    if (!this.reusesMemory || this.memory.length < plain.length) this.memory = Buffer.allocUnsafeSlow(plain.length);
    this.memory.set(plain);
    return this.memory.subarray(0, plain.length);
  }

  /** Adds a record, and copies it unless it lies in the copy of the chunk. */
  add(record: MessageRecord): void {
    // Compare the views first, because reading the `buffer` property is slow.
    if (record.bytes !== this.slice && record.bytes.buffer === this.memory.buffer) this.slice = record.bytes;
    this.records.push(record.bytes === this.slice ? record : record.with());
  }

  /** Returns the records that were added since the last call. */
  takeBatch(): MessageRecord[] {
    const { records } = this;
    this.records = [];
    return records;
  }
}
