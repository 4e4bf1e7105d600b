import { damaged } from '../bytes/failure';
import { highestSequence } from '../bytes/limits';
import { SequenceSet } from '../bytes/sequenceSet';
import { VarintReader } from '../bytes/varint';

const magic = 22;
const version = 1;
const checksumSize = 8;
/** Flag that the server clears from every number it reads. */
const erasedBit = 1n << 63n;

/**
 * A block's `N.idx` file, as written by server 2.9. It is the only place where that version records interior deletes.
 */
export class BlockIndex {
  private readonly firstHigh: number;
  private readonly firstLow: number;

  constructor(
    readonly messages: bigint,
    readonly bytes: bigint,
    readonly firstSeq: bigint,
    readonly lastSeq: bigint,
    /** The last eight bytes of the block at the time the index was written. */
    readonly checksum: Uint8Array,
    private deleted: SequenceSet,
    /**
     * Whether the delete count exceeds the listed deletes or is inconsistent with the message count. After a purge up
     * to a deleted message, a server may then load removed messages again (measured on 2.9.10).
     */
    readonly miscounts = false,
  ) {
    this.firstHigh = Number(firstSeq >> 32n);
    this.firstLow = Number(firstSeq & 0xffff_ffffn);
  }

  /**
   * Checks whether the server treats a record with this sequence as deleted. This also applies if the block is newer
   * than its index.
   */
  isDeleted(high: number, low: number): boolean {
    if (high < this.firstHigh || (high === this.firstHigh && low < this.firstLow)) return true;
    return this.deleted.has(high, low);
  }

  /**
   * Checks whether the index marks all sequences from `first` to `last` as deleted. Returns true for an empty range.
   */
  explainsGap(first: bigint, last: bigint): boolean {
    const begin = first > this.firstSeq ? first : this.firstSeq;
    return last < begin || BigInt(this.deleted.countRange(begin, last)) === last - begin + 1n;
  }

  /** Releases the set of deleted sequences after the block has been read. */
  forgetDeletes(): void {
    this.deleted = new SequenceSet();
  }
}

/** Placeholder checksum that matches no block. */
const noChecksum = new Uint8Array(0);

/**
 * Parses a complete `N.idx`. If its numbers are inconsistent, the server keeps only the first sequence and rebuilds the
 * block.
 *
 * @throws BackupError `archiveDamaged` if the file is not a block index.
 */
export function readBlockIndex(bytes: Uint8Array): BlockIndex {
  if (bytes[0] !== magic || bytes[1] !== version) throw damaged('it does not start with a block index header');
  const reader = new VarintReader().at(bytes, 2, bytes.length);
  const next = (): bigint => {
    if (!reader.read()) throw damaged('it ends in the middle of a number');
    return reader.bigint & ~erasedBit;
  };
  const messages = next();
  const size = next();
  const firstSeq = next();
  next();
  const lastSeq = next();
  next();
  const deletedCount = next();
  const checksumAt = reader.position;
  if (checksumAt + checksumSize > bytes.length) throw damaged('it ends before its checksum');
  reader.at(bytes, checksumAt + checksumSize, bytes.length);
  if (firstSeq > highestSequence || lastSeq > highestSequence) throw damaged('its sequence numbers are out of range');
  const deleted = new SequenceSet();
  if (messages !== lastSeq - firstSeq + 1n - deletedCount) {
    return new BlockIndex(messages, size, firstSeq, lastSeq, noChecksum, deleted, true);
  }
  // The server counts deletes before dropping those that precede the first message, so the list may be shorter than the
  // count.
  for (let i = 0n; i < deletedCount && reader.read(); i++) {
    const distance = reader.bigint & ~erasedBit;
    // The server treats a distance of zero, which is the first message itself, as the end of the list.
    if (distance === 0n) break;
    const seq = firstSeq + distance;
    deleted.add(Number(seq >> 32n), Number(seq & 0xffff_ffffn));
  }
  const checksum = bytes.slice(checksumAt, checksumAt + checksumSize);
  const miscounts = BigInt(deleted.size) < deletedCount;
  return new BlockIndex(messages, size, firstSeq, lastSeq, checksum, deleted, miscounts);
}
