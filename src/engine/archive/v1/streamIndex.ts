import { archiveDamagedError } from '../bytes/archiveErrors';
import { RunningHash } from '../bytes/highwayHash';
import { fromZigzag, VarintReader } from '../bytes/integers';
import { ItemReader } from '../bytes/itemReader';
import { highestSequence, limits, requireWithinLimit } from '../bytes/limits';
import { SequenceSet } from '../bytes/sequenceSet';
import { hashSize } from './messageBlock';

const magic = 11;
/**
 * Newest known index version. Server 2.10 writes version 1, 2.11 writes 2, 2.12 writes 3, and 2.14 and 2.15 write 4.
 */
const newestVersion = 4;
/**
 * Upper bound in bytes for any buffered item: the header, a block entry of up to nine numbers, or a node of a deleted
 * set.
 */
const maxItemBytes = 600;
const deletedSetMagic = 22;
/** Number of bitmap words per node, by version of the deleted set. */
export const bitmapWordsByVersion: Readonly<Record<number, number>> = { 1: 64, 2: 32 };

/**
 * Returns the size in bytes of a node with `words` bitmap words. A node holds its base sequence, the bitmap and its
 * height.
 */
export function deletedNodeSize(words: number): number {
  return 8 + 8 * words + 2;
}

/** One block as the index describes it. */
interface IndexedBlock {
  index: number;
  bytes: bigint;
  firstSeq: bigint;
  lastSeq: bigint;
  /** Time of the last message, in nanoseconds since 1970. */
  lastTime: bigint;
  deleted: bigint;
}

export function countBlockMessages(block: IndexedBlock): bigint {
  const sequenceSpan = block.lastSeq - block.firstSeq + 1n;
  return sequenceSpan > block.deleted ? sequenceSpan - block.deleted : 0n;
}

/** Parsed contents of `index.db`. */
export interface StreamIndex {
  version: number;
  messages: bigint;
  bytes: bigint;
  firstSeq: bigint;
  lastSeq: bigint;
  /** Times of the first and the last message, in nanoseconds since 1970, or 0. */
  firstTime: bigint;
  lastTime: bigint;
  /** Number of messages that exceed the per-subject limit. */
  messagesAboveSubjectLimit: number;
  blocks: IndexedBlock[];
  /**
   * Deleted sequences within the block ranges. If the records were read first, only sequences that have a record are
   * included.
   */
  deleted: SequenceSet;
  lastBlock: number;
  /** The last eight bytes of the last block at the time the index was written. */
  lastChecksum: Uint8Array;
}

type ParseStep =
  | 'head'
  | 'subject'
  | 'subjectPlace'
  | 'blockCount'
  | 'block'
  | 'deletedHead'
  | 'deletedNode'
  | 'tail'
  | 'end';

/** The first seven numbers of the `index.db` header or of a block entry. */
type SevenNumbers = [bigint, bigint, bigint, bigint, bigint, bigint, bigint];

/**
 * Parses `index.db` from slices of any size. Memory use grows with the number of blocks and deletes, but not with the
 * number of subjects.
 */
export class StreamIndexReader {
  private readonly items = new ItemReader((bytes, start, end) => this.readItem(bytes, start, end), maxItemBytes);
  private readonly varints = new VarintReader();
  private readonly hash: RunningHash;
  private readonly storedHash = new Uint8Array(hashSize);
  private position = 0;
  private step: ParseStep = 'head';
  private version = 0;
  private remainingEntries = 0n;
  private nodesLeft = 0;
  private nodeWords = 0;
  /** Number of members found so far in the current deleted set. */
  private deletedBits = 0;
  private readonly index: StreamIndex = {
    version: 0,
    messages: 0n,
    bytes: 0n,
    firstSeq: 0n,
    lastSeq: 0n,
    firstTime: 0n,
    lastTime: 0n,
    messagesAboveSubjectLimit: 0,
    blocks: [],
    deleted: new SequenceSet(),
    lastBlock: 0,
    lastChecksum: new Uint8Array(8),
  };

  /**
   * @param size Size of the file in bytes. The last eight bytes are its hash.
   * @param streamInfo `perSubject` is the per-subject message limit. `records` is the set of sequences that have a record,
   * if all blocks have been read; deletes of other sequences are then dropped.
   */
  constructor(
    private readonly size: number,
    key: Uint8Array,
    private readonly streamInfo: { perSubject?: number; records?: SequenceSet } = {},
  ) {
    this.hash = new RunningHash(key);
  }

  /**
   * Parses the next bytes of the file.
   *
   * @throws BackupError `archiveDamaged`, `limitExceeded`
   */
  write(bytes: Uint8Array): void {
    const content = Math.max(0, Math.min(bytes.length, this.size - hashSize - this.position));
    if (content > 0) {
      // Hash first, because item parsers may modify their input.
      this.hash.append(bytes.subarray(0, content));
      this.items.write(bytes.subarray(0, content));
    }
    for (let i = content; i < bytes.length; i++) {
      this.storedHash[this.position + i - (this.size - hashSize)] = bytes[i]!;
    }
    this.position += bytes.length;
  }

  /**
   * Returns the index, or undefined if its version is newer than any known one, in which case a server would ignore it.
   *
   * @throws BackupError `archiveDamaged` if the file is truncated or does not match its hash.
   */
  end(): StreamIndex | undefined {
    const hash = this.hash.digest();
    if (this.size < 32) throw archiveDamagedError('it is too short to be an index');
    if (!hash.every((byte, i) => byte === this.storedHash[i])) {
      throw archiveDamagedError('it does not match its checksum');
    }
    if (this.version > newestVersion) return undefined;
    if (this.step !== 'end' || this.items.hasPartialItem) throw archiveDamagedError('it ends inside an entry');
    return this.index;
  }

  private readItem(bytes: Uint8Array, start: number, end: number): number {
    this.varints.setInput(bytes, start, end);
    const consumedBytes = this.readStep(bytes, start, end);
    return consumedBytes === undefined ? -(end - start + 1) : consumedBytes;
  }

  /**
   * Parses the next item. Returns the number of bytes consumed, or undefined if more input is needed. An incomplete
   * item does not change any state.
   */
  private readStep(bytes: Uint8Array, start: number, end: number): number | undefined {
    switch (this.step) {
      case 'head':
        return this.readHeader(bytes, start, end);
      case 'subject':
        return this.readSubject(start);
      case 'subjectPlace':
        return this.readSubjectBlockRange(start);
      case 'blockCount':
        return this.readBlockCount(start);
      case 'block':
        return this.readBlock(start);
      case 'deletedHead':
        return this.readDeletedSetHeader(bytes, start, end);
      case 'deletedNode':
        return this.readDeletedNode(bytes, start, end);
      case 'tail':
        return this.readTail(bytes, start, end);
      case 'end':
        if (this.version > newestVersion) return end - start;
        throw archiveDamagedError('it has unexpected trailing bytes');
    }
  }

  private readHeader(bytes: Uint8Array, start: number, end: number): number | undefined {
    if (end - start < 2) return undefined;
    if (bytes[start] !== magic || bytes[start + 1] === 0)
      throw archiveDamagedError('it does not start with an index header');
    this.version = bytes[start + 1]!;
    if (this.version > newestVersion) {
      this.step = 'end';
      return end - start;
    }
    this.varints.position = start + 2;
    const values = this.readNumbers(7);
    if (values === undefined) return undefined;
    const [messages, size, firstSeq, firstTime, lastSeq, lastTime, subjects] = values as SevenNumbers;
    if (firstSeq > highestSequence || lastSeq > highestSequence)
      throw archiveDamagedError('its sequence numbers are out of range');
    Object.assign(this.index, { version: this.version, messages, bytes: size, firstSeq, lastSeq });
    this.index.firstTime = fromZigzag(firstTime);
    this.index.lastTime = fromZigzag(lastTime);
    this.remainingEntries = subjects;
    this.step = subjects > 0n ? 'subject' : 'blockCount';
    return this.varints.position - start;
  }

  private readSubject(start: number): number | undefined {
    if (!this.varints.read()) return undefined;
    const length = requireWithinLimit(this.varints.number, limits.subject, 'the length of a subject in index.db');
    if (length === 0) throw archiveDamagedError('it contains an empty subject');
    this.step = 'subjectPlace';
    return this.varints.position - start + length;
  }

  private readSubjectBlockRange(start: number): number | undefined {
    if (!this.varints.read()) return undefined;
    const messages = this.varints.number;
    const hasSingleMessage = messages <= 1;
    if (!this.varints.read()) return undefined;
    if ((!hasSingleMessage || this.version >= 4) && !this.varints.read()) return undefined;
    this.index.messagesAboveSubjectLimit += Math.max(0, messages - (this.streamInfo.perSubject ?? Infinity));
    this.nextSubject();
    return this.varints.position - start;
  }

  private nextSubject(): void {
    this.remainingEntries--;
    this.step = this.remainingEntries > 0n ? 'subject' : 'blockCount';
  }

  private readBlockCount(start: number): number | undefined {
    if (!this.varints.read()) return undefined;
    this.remainingEntries = BigInt(
      requireWithinLimit(this.varints.number, limits.blocks, 'the number of blocks in index.db'),
    );
    this.step = this.remainingEntries > 0n ? 'block' : 'tail';
    return this.varints.position - start;
  }

  private readBlock(start: number): number | undefined {
    const values = this.readNumbers(7 + Math.min(this.version - 1, 2));
    if (values === undefined) return undefined;
    const [index, bytes, firstSeq, , lastSeq, timeOffset, deleted] = values as SevenNumbers;
    if (lastSeq > highestSequence) throw archiveDamagedError('its sequence numbers are out of range');
    const lastTime = this.index.firstTime + fromZigzag(timeOffset);
    // Block numbers have 32 bits, both on disk and in the server.
    this.index.blocks.push({ index: Number(index & 0xffff_ffffn), bytes, firstSeq, lastSeq, lastTime, deleted });
    if (deleted > 0n) this.step = 'deletedHead';
    else this.nextBlock();
    return this.varints.position - start;
  }

  private readDeletedSetHeader(bytes: Uint8Array, start: number, end: number): number | undefined {
    if (end - start < 10) return undefined;
    const words = bitmapWordsByVersion[bytes[start + 1]!];
    if (bytes[start] !== deletedSetMagic || words === undefined)
      throw archiveDamagedError('a set of deleted sequences is unreadable');
    this.nodeWords = words;
    this.nodesLeft = viewOf(bytes, start).getUint32(2, true);
    this.deletedBits = 0;
    if (this.nodesLeft > 0) this.step = 'deletedNode';
    else this.finishDeletedSet();
    return 10;
  }

  private readDeletedNode(bytes: Uint8Array, start: number, end: number): number | undefined {
    const size = deletedNodeSize(this.nodeWords);
    if (end - start < size) return undefined;
    const view = viewOf(bytes, start);
    const base = view.getBigUint64(0, true);
    if (base % BigInt(64 * this.nodeWords) !== 0n)
      throw archiveDamagedError('a set of deleted sequences is unreadable');
    const block = this.index.blocks[this.index.blocks.length - 1]!;
    for (let word = 0; word < 2 * this.nodeWords; word++) {
      const bits = view.getUint32(8 + 4 * word, true);
      if (bits !== 0) this.addDeleted(block, base + BigInt(32 * word), bits);
    }
    this.nodesLeft--;
    // Reject an oversized set immediately, because a few compressed megabytes can list a billion sequences.
    if (this.nodesLeft === 0 || this.deletedBits > block.deleted) this.finishDeletedSet();
    return size;
  }

  private addDeleted(block: IndexedBlock, base: bigint, bits: number): void {
    const high = Number(base >> 32n);
    const low = Number(base & 0xffff_ffffn);
    // Find the bits of this word that are within the block's range, to avoid a slow bigint for each of the 32
    // sequences.
    const first = block.firstSeq > base ? Number(block.firstSeq - base) : 0;
    const last = block.lastSeq >= base ? Number(block.lastSeq - base) : -1;
    for (let rest = bits; rest !== 0; rest &= rest - 1) {
      this.deletedBits++;
      const bit = 31 - Math.clz32(rest & -rest);
      if (bit < first || bit > last) continue;
      if (this.streamInfo.records?.has(high, low + bit) !== false) this.index.deleted.add(high, low + bit);
    }
  }

  /**
   * Checks the deleted set against its declared size, because the server computes a block's message count from that
   * size.
   */
  private finishDeletedSet(): void {
    if (this.index.blocks.at(-1)?.deleted !== BigInt(this.deletedBits)) {
      throw archiveDamagedError('a set of deleted sequences does not match its declared size');
    }
    this.nextBlock();
  }

  private nextBlock(): void {
    this.remainingEntries--;
    this.step = this.remainingEntries > 0n ? 'block' : 'tail';
  }

  private readTail(bytes: Uint8Array, start: number, end: number): number | undefined {
    if (!this.varints.read()) return undefined;
    const at = this.varints.position;
    if (end - at < 8) return undefined;
    this.index.lastBlock = Number(this.varints.bigint & 0xffff_ffffn);
    this.index.lastChecksum = bytes.slice(at, at + 8);
    this.step = 'end';
    return at + 8 - start;
  }

  /** Reads `count` unsigned varints. Returns undefined if the input ends first. */
  private readNumbers(count: number): bigint[] | undefined {
    const values: bigint[] = [];
    for (let i = 0; i < count; i++) {
      if (!this.varints.read()) return undefined;
      values.push(this.varints.bigint);
    }
    return values;
  }
}

function viewOf(bytes: Uint8Array, start: number): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset + start);
}
