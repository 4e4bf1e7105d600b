import { archiveDamagedError } from '../bytes/archiveErrors';
import type { EntryTally } from '../bytes/entryTally';
import { ItemReader } from '../bytes/itemReader';
import { limits } from '../bytes/limits';
import type { BlockIndex } from './blockIndex';
import type { OpenBatchTracker } from './openBatchTracker';
import type { MessageObserver } from '../bytes/messageObserver';
import type { SequenceSet } from '../bytes/sequenceSet';
import type { SourceTally } from '../bytes/sourceTally';
import type { SpreadTally } from '../bytes/spreadTally';
import { loadWasm, messageFlags } from '../bytes/wasm';
import { isUint64Greater, readUint32, uint64FromHalves } from '../bytes/integers';

export const hasHeadersBit = 0x8000_0000;
/** Flags in the upper half of a sequence: erased or skipped, and tombstone (server 2.10 and later). */
export const erasedBit = 0x8000_0000;
export const tombstoneBit = 0x4000_0000;

export const recordHeaderSize = 22;
export const hashSize = 8;
export const minRecordSize = recordHeaderSize + hashSize;
/** Bytes that a record with headers adds to a message's subject, headers and body. Memory storage adds fewer. */
export const maxRecordOverhead = minRecordSize + 4;

/** Returns the size of a message's record, which is also what the message counts toward the size of a file stream. */
export function storedSizeOf({
  subjectSize,
  headersSize,
  bodySize,
}: Record<'subjectSize' | 'headersSize' | 'bodySize', number>): number {
  return (headersSize > 0 ? maxRecordOverhead : minRecordSize) + subjectSize + headersSize + bodySize;
}

/** Totals over the records of all blocks. */
export interface RecordTally {
  /** Sequences that have a non-erased record. Includes sequences that a tombstone marks as deleted. */
  live: SequenceSet;
  /** Sequences that a tombstone marks as deleted. The message may be in an earlier block. */
  tombstones: SequenceSet;
  /** Bytes of the live records as the file store counts them. */
  liveBytes: number;
  /** Number of live records with a per-message TTL. */
  expiring: number;
  /** Number of live records whose headers or subject have a form that no client library sends. */
  oddMessages: number;
  /**
   * Timestamps of the oldest and newest live record, in nanoseconds since the Unix epoch. Undefined if there are no
   * live records.
   */
  times?: { first: bigint; last: bigint };
  hasTombstones: boolean;
  /** Set if a block has a gap or a repeat in its sequences before one of its live records. */
  hasGaps?: true;
  /** Distribution of the live records by age and subject. Collected only for a restore. */
  spread?: SpreadTally;
  /**
   * Last sequence that the stream received from each of its sources. Collected only for the restore of a sourcing
   * stream.
   */
  sources?: SourceTally;
  /** Present if the stream allows atomic batches. */
  batches?: OpenBatchTracker;
  /** The keys or objects. Collected only for a bucket. */
  entries?: EntryTally | undefined;
  /** Observer that is notified of each live record. */
  observer?: MessageObserver | undefined;
}

/** Result of scanning one block. */
export interface ScannedBlock {
  index: number;
  /** Size of the block in bytes. */
  size: number;
  /**
   * The block's last eight bytes, or zeros if the block is empty. A server trusts an index only if it contains this
   * checksum.
   */
  lastChecksum: Uint8Array;
  /** Number of live records in this block. */
  messages: number;
  bytes: number;
  /** Highest sequence in any record, or 0 if there is none. */
  lastSeq: bigint;
  /** Sequences of the first and last live record. Absent if there is none. */
  live?: { firstSeq: bigint; lastSeq: bigint };
}

/**
 * Parses the records of one message block from slices of any size. Verifies the HighwayHash-64 of each record and adds
 * it to the tally, following the rules that the server uses to rebuild a block.
 */
export class MessageBlockScanner {
  private readonly items = new ItemReader((bytes, start, end) => this.readRecord(bytes, start, end), limits.record);
  private readonly wasm = loadWasm();
  /** Checksum of the last record, as two 32-bit halves. */
  private checksumLow = 0;
  private checksumHigh = 0;
  private offset = 0;
  private messages = 0;
  private bytes = 0;
  /**
   * Highest sequence so far, excluding tombstones, as two 32-bit halves. A later record with this sequence or a lower
   * one is not counted as live.
   */
  private lastSeqHigh = 0;
  private lastSeqLow = 0;
  private firstLiveSeq: bigint | undefined;
  private lastLiveSeqHigh = 0;
  private lastLiveSeqLow = 0;
  /** Whether any record so far had a non-consecutive sequence. */
  private hasNonConsecutiveRecords = false;
  /** Number of sequences after the first live record that have no record. */
  private missingSequenceCount = 0;
  private tombstoneSeqHigh = 0;
  private tombstoneSeqLow = 0;
  /**
   * Timestamps of this block's oldest and newest live record, in nanoseconds since the Unix epoch, as 32-bit halves.
   */
  private firstTimeHigh = -1;
  private firstTimeLow = 0;
  private lastTimeHigh = 0;
  private lastTimeLow = 0;

  /**
   * @param key Result of {@link hashKeys.block} for this block.
   * @param blockIndex Block index written by server 2.9, which is the only record of the deletes it lists.
   */
  constructor(
    private readonly index: number,
    private readonly key: Uint8Array,
    private readonly tally: RecordTally,
    private readonly blockIndex: BlockIndex | undefined,
  ) {}

  /**
   * Consumes the next bytes of the block, and overwrites parts of `bytes`.
   *
   * @throws BackupError `archiveDamaged`, `limitExceeded`
   */
  write(bytes: Uint8Array): void {
    this.items.write(bytes);
  }

  /**
   * Ends the block and returns the result of the scan.
   *
   * @throws BackupError `archiveDamaged` if the block ends inside a record.
   */
  end(): ScannedBlock {
    if (this.items.hasPartialItem)
      throw archiveDamagedError(`the record at byte ${this.offset} extends past the end of the block`);
    this.mergeTimesIntoTally();
    const last = uint64FromHalves(this.lastSeqHigh, this.lastSeqLow);
    const tombstone = uint64FromHalves(this.tombstoneSeqHigh, this.tombstoneSeqLow);
    const indexedFirstSeq = this.blockIndex?.firstSeq ?? 0n;
    const { firstLiveSeq: firstSeq } = this;
    const lastLiveSeq = uint64FromHalves(this.lastLiveSeqHigh, this.lastLiveSeqLow);
    return {
      ...(firstSeq !== undefined && { live: { firstSeq, lastSeq: lastLiveSeq } }),
      index: this.index,
      size: this.offset,
      lastChecksum: new Uint8Array(Uint32Array.of(this.checksumLow, this.checksumHigh).buffer),
      messages: this.messages,
      bytes: this.bytes,
      // The last sequence of an empty block is one less than the first sequence in its index.
      lastSeq: this.messages === 0 && indexedFirstSeq > 0n ? indexedFirstSeq - 1n : last > tombstone ? last : tombstone,
    };
  }

  private readRecord(bytes: Uint8Array, start: number, end: number): number {
    if (end - start < 4) return -4;
    const lengthField = readUint32(bytes, start);
    const size = lengthField & ~hasHeadersBit;
    if (size < minRecordSize || size > limits.record) {
      throw archiveDamagedError(`the record at byte ${this.offset} has an invalid length of ${size}`);
    }
    if (end - start < size) return -size;
    const { wasm, tally } = this;
    const { memory, results } = wasm;
    wasm.beginHash(this.key);
    const address = wasm.addressOf(bytes, start, start + size);
    const flags = wasm.call.record(address);
    const low = results[0]!;
    const high = results[1]!;
    if (flags < 0) throw this.createRecordError(flags, uint64FromHalves(high & ~(erasedBit | tombstoneBit), low));
    this.checksumLow = results[8]!;
    this.checksumHigh = results[9]!;
    if (this.tallyRecord(high, low, size)) {
      const timeLow = results[2]!;
      const timeHigh = results[3]!;
      this.trackTime(timeHigh, timeLow);
      if ((flags & messageFlags.hasTtl) !== 0) tally.expiring++;
      if ((flags & messageFlags.hasOddForm) !== 0) tally.oddMessages++;
      const { spread, sources, batches, entries, observer } = tally;
      observer?.message(this.offset, size, high, low, timeHigh * 0x1_0000_0000 + timeLow);
      observer?.subject(memory, results[4]!, results[5]!);
      if (lengthField >= hasHeadersBit) {
        sources?.add(high * 0x1_0000_0000 + low, memory, results[6]!, results[7]!);
        batches?.add(high * 0x1_0000_0000 + low, memory, results[6]!, results[7]!);
      }
      const body = results[7]! || results[5]!;
      entries?.add(high * 0x1_0000_0000 + low, memory, results[4]!, results[5]!, body, address + size - hashSize);
      spread?.parts.add(high, low, size, timeHigh * 0x1_0000_0000 + timeLow);
      spread?.subjects?.add(memory, results[4]!, results[5]!);
    }
    this.offset += size;
    return size;
  }

  private createRecordError(flags: number, sequence: bigint): Error {
    const record = `the record at byte ${this.offset}`;
    if (flags === messageFlags.subjectTooLong)
      return archiveDamagedError(`${record} has a subject that extends past the end of the record`);
    if (flags === messageFlags.headersTooLong)
      return archiveDamagedError(`${record} has headers that extend past the end of the record`);
    return archiveDamagedError(`${record}, sequence ${sequence}, does not match its checksum`);
  }

  /**
   * Adds a record to the tally.
   *
   * @returns Whether the record is live.
   */
  private tallyRecord(seqHighWithFlags: number, low: number, size: number): boolean {
    const high = (seqHighWithFlags & ~(erasedBit | tombstoneBit)) >>> 0;
    if ((seqHighWithFlags & tombstoneBit) !== 0) {
      this.tally.hasTombstones = true;
      this.tally.tombstones.add(high, low);
      if (isUint64Greater(high, low, this.tombstoneSeqHigh, this.tombstoneSeqLow)) {
        this.tombstoneSeqHigh = high;
        this.tombstoneSeqLow = low;
      }
      return false;
    }
    if (!isUint64Greater(high, low, this.lastSeqHigh, this.lastSeqLow)) {
      // Repeated sequence. Servers 2.10 and later keep the first record. Server 2.9 would keep both, but never writes
      // such a block.
      this.hasNonConsecutiveRecords = true;
      if (this.blockIndex === undefined || (seqHighWithFlags & erasedBit) !== 0) return false;
      throw archiveDamagedError(
        `the record at byte ${this.offset}, sequence ${uint64FromHalves(high, low)}, is out of order`,
      );
    }
    this.checkGap(high, low);
    this.lastSeqHigh = high;
    this.lastSeqLow = low;
    if ((seqHighWithFlags & erasedBit) !== 0 || this.blockIndex?.isDeleted(high, low) === true) return false;
    if (this.hasNonConsecutiveRecords) this.tally.hasGaps = true;
    this.firstLiveSeq ??= uint64FromHalves(high, low);
    this.lastLiveSeqHigh = high;
    this.lastLiveSeqLow = low;
    this.tally.live.add(high, low);
    this.tally.liveBytes += size;
    this.messages++;
    this.bytes += size;
    return true;
  }

  /**
   * Checks for a gap before this sequence. A 2.9 block index must account for every gap, because it is the only record
   * of deleted messages.
   */
  private checkGap(high: number, low: number): void {
    const isFirst = this.lastSeqHigh === 0 && this.lastSeqLow === 0;
    const missingCount = (high - this.lastSeqHigh) * 0x1_0000_0000 + low - this.lastSeqLow - 1;
    if (isFirst || missingCount === 0) return;
    this.hasNonConsecutiveRecords = true;
    this.countMissing(missingCount);
    if (this.blockIndex === undefined) return;
    const last = uint64FromHalves(this.lastSeqHigh, this.lastSeqLow);
    const seq = uint64FromHalves(high, low);
    if (this.blockIndex.isRangeDeleted(last + 1n, seq - 1n)) return;
    throw archiveDamagedError(`messages are missing between sequences ${last} and ${seq}`);
  }

  /**
   * Counts missing sequences and enforces their limit. The server processes each one individually and allocates memory
   * for it, except for those before the first message, which it skips in one step.
   */
  private countMissing(count: number): void {
    if (this.messages === 0) return;
    this.missingSequenceCount += count;
    if (this.missingSequenceCount <= limits.missingInBlock) return;
    throw archiveDamagedError(
      `the record at byte ${this.offset} skips ${count} sequences, which exceeds the limit for a block`,
    );
  }

  private trackTime(high: number, low: number): void {
    if (isUint64Greater(high, low, this.lastTimeHigh, this.lastTimeLow)) {
      this.lastTimeHigh = high;
      this.lastTimeLow = low;
    }
    if (this.firstTimeHigh >= 0 && !isUint64Greater(this.firstTimeHigh, this.firstTimeLow, high, low)) return;
    this.firstTimeHigh = high;
    this.firstTimeLow = low;
  }

  private mergeTimesIntoTally(): void {
    if (this.firstTimeHigh < 0) return;
    const first = uint64FromHalves(this.firstTimeHigh, this.firstTimeLow);
    const last = uint64FromHalves(this.lastTimeHigh, this.lastTimeLow);
    const { times } = this.tally;
    this.tally.times = {
      first: times !== undefined && times.first < first ? times.first : first,
      last: times !== undefined && times.last > last ? times.last : last,
    };
  }
}
