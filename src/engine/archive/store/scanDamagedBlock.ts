import { isUint64Greater } from '../bytes/integers';
import { limits } from '../bytes/limits';
import { loadWasm } from '../bytes/wasm';
import { MessageRecord } from '../messages/messageSource';
import { erasedBit, hashSize, hasHeadersBit, minRecordSize, recordHeaderSize, tombstoneBit } from '../v1/messageBlock';

const flagBits = erasedBit | tombstoneBit;
/** After damage, a sequence must be below this multiple of 2^32 above the previous one. That rules out most random bytes. */
const maxSeqHighStep = 0x100;
/** Bytes that may be hashed in vain for each byte of a block, so that crafted input costs linear time. */
const wastedBytesPerByte = 16;

/** The position of a message in its stream. */
export type RecordPosition = Pick<MessageRecord, 'seqHigh' | 'seqLow' | 'timeHigh' | 'timeLow'>;

/** Bytes of a block that hold no valid record. */
export interface DamagedSpan {
  offset: number;
  bytes: number;
  /** Number of the block's messages that precede the span. */
  messagesBefore: number;
}

export interface BlockContents {
  /** The messages in ascending order, as views of the block. */
  messages: MessageRecord[];
  /** Tombstones and erased records. Only their sequences and times are set. */
  deletions: MessageRecord[];
  damage: DamagedSpan[];
  /** Number of valid messages that were left out, because their sequence is not above that of their predecessor. */
  repeats: number;
}

/**
 * Returns every record of a message block whose checksum is right. Unlike a server, it continues after damage. Never throws.
 *
 * @param key The result of `hashKeys.block`.
 * @param previous The last message of the earlier blocks.
 */
export function scanDamagedBlock(block: Buffer, key: Uint8Array, previous: RecordPosition | undefined): BlockContents {
  return new BlockScan(block, key, previous).run();
}

class BlockScan {
  private readonly wasm = loadWasm();
  private readonly view: DataView;
  private readonly contents: BlockContents = { messages: [], deletions: [], damage: [], repeats: 0 };
  private wastedBytes = 0;

  constructor(
    private readonly block: Buffer,
    private readonly key: Uint8Array,
    private previous: RecordPosition | undefined,
  ) {
    this.view = new DataView(block.buffer, block.byteOffset, block.length);
  }

  run(): BlockContents {
    const { block, contents } = this;
    for (let at = 0; at < block.length;) {
      if (this.isValid(at)) {
        at += this.add(at);
        continue;
      }
      const next = this.findDeclaredSuccessor(at) ?? this.findNextRecord(at + 1);
      contents.damage.push({ offset: at, bytes: next - at, messagesBefore: contents.messages.length });
      at = next;
    }
    return contents;
  }

  /** Returns the size of a record at an offset, or 0 if its length field is impossible. */
  private sizeAt(at: number): number {
    if (at + minRecordSize > this.block.length) return 0;
    const size = this.view.getUint32(at, true) & ~hasHeadersBit;
    return size >= minRecordSize && size <= limits.record && at + size <= this.block.length ? size : 0;
  }

  private isValid(at: number): boolean {
    const size = this.sizeAt(at);
    if (size === 0) return false;
    this.wasm.beginHash(this.key);
    if (this.wasm.call.record(this.wasm.addressOf(this.block, at, at + size)) >= 0) return true;
    this.wastedBytes += size;
    return false;
  }

  /** Like {@link isValid}, but rejects a record if hashing it could exceed the budget. */
  private isAffordableAndValid(at: number): boolean {
    const budget = wastedBytesPerByte * (this.block.length + at) - this.wastedBytes;
    return this.sizeAt(at) <= budget && this.isValid(at);
  }

  /** Adds a valid record, and returns its size. */
  private add(at: number): number {
    const { view, contents, previous } = this;
    const size = this.sizeAt(at);
    const record = new MessageRecord(this.block);
    record.seqLow = view.getUint32(at + 4, true);
    record.seqHigh = (view.getUint32(at + 8, true) & ~flagBits) >>> 0;
    record.timeLow = view.getUint32(at + 12, true);
    record.timeHigh = view.getUint32(at + 16, true);
    if (this.isDeletion(at)) {
      contents.deletions.push(record);
    } else if (!isUint64Greater(record.seqHigh, record.seqLow, previous?.seqHigh ?? 0, previous?.seqLow ?? 0)) {
      contents.repeats += 1;
    } else {
      const hasHeaders = view.getUint32(at, true) >= hasHeadersBit;
      record.subjectAt = at + recordHeaderSize;
      record.subjectSize = view.getUint16(at + 20, true);
      record.headersAt = record.subjectAt + record.subjectSize + (hasHeaders ? 4 : 0);
      record.headersSize = hasHeaders ? view.getUint32(record.headersAt - 4, true) : 0;
      record.bodySize = at + size - hashSize - record.headersAt - record.headersSize;
      contents.messages.push((this.previous = record));
    }
    return size;
  }

  private isDeletion(at: number): boolean {
    return (this.view.getUint32(at + 8, true) & flagBits) !== 0;
  }

  /** Returns the end of a damaged record if the next sequence starts there. A damaged length could skip intact records. */
  private findDeclaredSuccessor(at: number): number | undefined {
    const next = at + this.sizeAt(at);
    if (next === at || this.sizeAt(next) === 0) return undefined;
    const isNextSeq = this.view.getUint32(next + 4, true) === this.view.getUint32(at + 4, true) + 1;
    const isWithinBudget = this.wastedBytes <= wastedBytesPerByte * (this.block.length + at);
    return isNextSeq && isWithinBudget && this.isAffordableAndValid(next) ? next : undefined;
  }

  /**
   * Searches byte by byte. A message's body can contain an older block of the same stream, so a message counts only if it
   * follows the previous one, and deletions count only if they lead to such a message or to the end.
   */
  private findNextRecord(from: number): number {
    const { length } = this.block;
    for (let at = from; at + minRecordSize <= length; at++) {
      if (this.sizeAt(at) === 0) continue;
      let end = at;
      while (this.mayBeDeletion(end) && this.isAffordableAndValid(end)) end += this.sizeAt(end);
      if (end === length || (this.mayFollow(end) && this.isAffordableAndValid(end))) return at;
      at = end;
    }
    return length;
  }

  private mayBeDeletion(at: number): boolean {
    if (this.sizeAt(at) === 0 || !this.isDeletion(at) || this.view.getUint16(at + 20, true) !== 0) return false;
    return (this.view.getUint32(at + 8, true) & ~flagBits) >>> 0 < (this.previous?.seqHigh ?? 0) + maxSeqHighStep;
  }

  private mayFollow(at: number): boolean {
    if (this.sizeAt(at) === 0 || this.isDeletion(at)) return false;
    const { view } = this;
    const { seqHigh = 0, seqLow = 0, timeHigh = 0, timeLow = 0 } = this.previous ?? {};
    const high = view.getUint32(at + 8, true);
    return (
      high < seqHigh + maxSeqHighStep &&
      isUint64Greater(high, view.getUint32(at + 4, true), seqHigh, seqLow) &&
      !isUint64Greater(timeHigh, timeLow, view.getUint32(at + 16, true), view.getUint32(at + 12, true))
    );
  }
}
