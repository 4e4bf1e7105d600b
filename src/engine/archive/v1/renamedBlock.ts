import { damaged } from '../bytes/failure';
import { hash64 } from '../bytes/highwayHash';
import { ItemReader } from '../bytes/itemReader';
import { limits } from '../bytes/limits';

const hasHeadersBit = 0x8000_0000;
const headSize = 22;
const hashSize = 8;

/** Rewrites a message block as it streams through, recomputing the checksum of each record with a new key. */
export class RenamedBlock {
  private readonly items = new ItemReader((bytes, start, end) => this.rename(bytes, start, end), limits.record);
  private readonly oldChecksum = new Uint8Array(hashSize);
  private readonly newChecksum = new Uint8Array(hashSize);
  private hashed = new Uint8Array(64 * 1024);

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

  /** @returns The block's last eight bytes before and after the rewrite, or zeros if the block is empty. */
  finish(): { oldChecksum: Uint8Array; newChecksum: Uint8Array } {
    if (this.items.inItem) throw damaged('a record extends past the end of the block');
    return { oldChecksum: this.oldChecksum, newChecksum: this.newChecksum };
  }

  private rename(bytes: Uint8Array, start: number, end: number): number {
    if (end - start < headSize) return -headSize;
    const view = new DataView(bytes.buffer, bytes.byteOffset + start, headSize);
    const word = view.getUint32(0, true);
    const size = word & ~hasHeadersBit;
    const subjectEnd = headSize + view.getUint16(20, true);
    // The hash excludes the length fields of the record, the subject and the headers.
    const rest = subjectEnd + ((word & hasHeadersBit) === 0 ? 0 : 4);
    if (size < rest + hashSize) throw damaged(`a record has an invalid length of ${size}`);
    if (end - start < size) return -size;
    const record = bytes.subarray(start, start + size);
    const checksum = record.subarray(size - hashSize);
    this.oldChecksum.set(checksum);
    checksum.set(hash64(this.key, this.hashedPart(record, subjectEnd, rest)));
    this.newChecksum.set(checksum);
    this.write(record);
    return size;
  }

  private hashedPart(record: Uint8Array, subjectEnd: number, rest: number): Uint8Array {
    if (record.length > this.hashed.length) this.hashed = new Uint8Array(2 * record.length);
    const sequenceAndTime = record.subarray(4, 20);
    this.hashed.set(sequenceAndTime);
    this.hashed.set(record.subarray(headSize, subjectEnd), sequenceAndTime.length);
    const before = sequenceAndTime.length + subjectEnd - headSize;
    const content = record.subarray(rest, record.length - hashSize);
    this.hashed.set(content, before);
    return this.hashed.subarray(0, before + content.length);
  }
}
