import { maxBigint } from '../../util/bigintBounds';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { VarintReader } from '../bytes/integers';
import { highestSequence } from '../bytes/limits';
import { SequenceSet } from '../bytes/sequenceSet';

const magic = 22;
const version = 1;
const checksumSize = 8;
/** Bit that marks an erased message. The server clears it from every number that it reads from a block index. */
const erasedBit = 1n << 63n;

/**
 * A block's `N.idx` file, as written by server 2.9. It is the only place where that version records interior deletes.
 */
export class BlockIndex {
  private readonly firstSeqHigh: number;
  private readonly firstSeqLow: number;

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
    readonly hasInconsistentCounts = false,
  ) {
    this.firstSeqHigh = Number(firstSeq >> 32n);
    this.firstSeqLow = Number(firstSeq & 0xffff_ffffn);
  }

  /**
   * Checks whether the server treats a record with this sequence as deleted. The server applies the index's deletes
   * even if the block is newer than the index.
   */
  isDeleted(high: number, low: number): boolean {
    if (high < this.firstSeqHigh || (high === this.firstSeqHigh && low < this.firstSeqLow)) return true;
    return this.deleted.has(high, low);
  }

  /**
   * Checks whether the index marks all sequences from `first` to `last` as deleted. Returns true for an empty range.
   */
  isRangeDeleted(first: bigint, last: bigint): boolean {
    const begin = maxBigint(first, this.firstSeq);
    return last < begin || BigInt(this.deleted.countRange(begin, last)) === last - begin + 1n;
  }

  /** Adds the deleted sequences to another set, and releases them. */
  moveDeletedTo(other: SequenceSet): void {
    other.addAll(this.deleted);
    this.releaseDeletedSet();
  }

  /** Releases the set of deleted sequences after the block has been read. */
  releaseDeletedSet(): void {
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
  if (bytes[0] !== magic || bytes[1] !== version)
    throw archiveDamagedError('it does not start with a block index header');
  const reader = new VarintReader().setInput(bytes, 2, bytes.length);
  const readNumber = (): bigint => {
    if (!reader.read()) throw archiveDamagedError('it ends in the middle of a number');
    return reader.bigint & ~erasedBit;
  };
  const messages = readNumber();
  const size = readNumber();
  const firstSeq = readNumber();
  readNumber();
  const lastSeq = readNumber();
  readNumber();
  const deletedCount = readNumber();
  const checksumOffset = reader.position;
  if (checksumOffset + checksumSize > bytes.length) throw archiveDamagedError('it ends before its checksum');
  reader.setInput(bytes, checksumOffset + checksumSize, bytes.length);
  if (firstSeq > highestSequence || lastSeq > highestSequence)
    throw archiveDamagedError('its sequence numbers are out of range');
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
  const checksum = bytes.slice(checksumOffset, checksumOffset + checksumSize);
  const hasInconsistentCounts = BigInt(deleted.size) < deletedCount;
  return new BlockIndex(messages, size, firstSeq, lastSeq, checksum, deleted, hasInconsistentCounts);
}
