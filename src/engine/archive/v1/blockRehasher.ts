import { archiveDamagedError } from '../bytes/archiveErrors';
import { hash64 } from '../bytes/highwayHash';
import { ItemReader } from '../bytes/itemReader';
import { limits } from '../bytes/limits';
import { hasHeadersBit, hashSize, recordHeaderSize } from './messageBlock';

/** Rewrites a message block as it streams through, recomputing the checksum of each record with a new key. */
export class BlockRehasher {
  private readonly items = new ItemReader((bytes, start, end) => this.rehashRecord(bytes, start, end), limits.record);
  private readonly oldChecksum = new Uint8Array(hashSize);
  private readonly newChecksum = new Uint8Array(hashSize);
  private hashInputBuffer = new Uint8Array(64 * 1024);

  constructor(
    private readonly key: Uint8Array,
    private readonly write: (bytes: Uint8Array) => void,
  ) {}

  /**
   * Consumes the next bytes of the block, and modifies them in place.
   *
   * @throws BackupError `archiveDamaged`, `limitExceeded`
   */
  take(bytes: Uint8Array): void {
    this.items.write(bytes);
  }

  /**
   * Ends the block, and returns its last eight bytes before and after the rewrite. Both are zeros if the block is
   * empty.
   */
  finish(): { oldChecksum: Uint8Array; newChecksum: Uint8Array } {
    if (this.items.hasPartialItem) throw archiveDamagedError('a record extends past the end of the block');
    return { oldChecksum: this.oldChecksum, newChecksum: this.newChecksum };
  }

  private rehashRecord(bytes: Uint8Array, start: number, end: number): number {
    if (end - start < recordHeaderSize) return -recordHeaderSize;
    const view = new DataView(bytes.buffer, bytes.byteOffset + start, recordHeaderSize);
    const lengthField = view.getUint32(0, true);
    const size = lengthField & ~hasHeadersBit;
    const subjectEnd = recordHeaderSize + view.getUint16(20, true);
    // The hash excludes the length fields of the record, the subject and the headers.
    const contentOffset = subjectEnd + ((lengthField & hasHeadersBit) === 0 ? 0 : 4);
    if (size < contentOffset + hashSize) throw archiveDamagedError(`a record has an invalid length of ${size}`);
    if (end - start < size) return -size;
    const record = bytes.subarray(start, start + size);
    const checksum = record.subarray(size - hashSize);
    this.oldChecksum.set(checksum);
    checksum.set(hash64(this.key, this.buildHashInput(record, subjectEnd, contentOffset)));
    this.newChecksum.set(checksum);
    this.write(record);
    return size;
  }

  private buildHashInput(record: Uint8Array, subjectEnd: number, contentOffset: number): Uint8Array {
    if (record.length > this.hashInputBuffer.length) this.hashInputBuffer = new Uint8Array(2 * record.length);
    const sequenceAndTime = record.subarray(4, 20);
    this.hashInputBuffer.set(sequenceAndTime);
    this.hashInputBuffer.set(record.subarray(recordHeaderSize, subjectEnd), sequenceAndTime.length);
    const prefixLength = sequenceAndTime.length + subjectEnd - recordHeaderSize;
    const content = record.subarray(contentOffset, record.length - hashSize);
    this.hashInputBuffer.set(content, prefixLength);
    return this.hashInputBuffer.subarray(0, prefixLength + content.length);
  }
}
