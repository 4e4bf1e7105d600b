import { limits, requireWithinLimit } from './limits';

/** Members within a range of 65,536 sequences. Stored as a sorted list while sparse, and as a bitmap otherwise. */
interface Chunk {
  size: number;
  list: Uint16Array;
  bits?: Uint32Array;
}

const chunkSpan = 0x1_0000;
/** Maximum length of a chunk's sorted list. A longer list would use more memory than a bitmap. */
const maxListLength = 4096;
/** Measured memory use of an empty chunk, in bytes. */
const emptyChunkBytes = 250;
/** Placeholder list for chunks that use a bitmap. */
const emptyList = new Uint16Array(0);

/**
 * A set of 64-bit sequences. Uses about one bit per member in dense ranges, two bytes in sparse ranges, and one chunk
 * for each isolated member. Sequences are passed as two unsigned 32-bit halves, because a bigint per message would be
 * slow.
 *
 * Memory use is capped at {@link limits.sequences} bytes, regardless of the archive's contents. Beyond that, `add`
 * throws BackupError `limitExceeded`.
 */
export class SequenceSet {
  /** Number of members. */
  size = 0;
  private readonly chunks = new Map<number, Chunk>();
  /** Chunk keys in ascending order. Reset to undefined when a chunk is added. */
  private sortedKeys: Float64Array | undefined;
  private bytes = 0;
  private lastKey = -1;
  private lastChunk: Chunk | undefined;

  /** @param maxBytes Memory limit in bytes. */
  constructor(private readonly maxBytes: number = limits.sequences) {}

  /** Adds a sequence. Returns false if it was already a member. */
  add(high: number, low: number): boolean {
    const chunk = this.getOrCreateChunk(chunkKey(high, low));
    const member = low & 0xffff;
    const previousCapacity = chunk.list.length;
    const added = chunk.bits === undefined ? addToList(chunk, member) : addToBits(chunk.bits, member);
    if (!added) return false;
    // Only list growth is counted, because the bitmap is the same size as the longest list, which it replaces.
    if (chunk.list.length > previousCapacity)
      this.reserveMemory((chunk.list.length - previousCapacity) * chunk.list.BYTES_PER_ELEMENT);
    chunk.size++;
    this.size++;
    return true;
  }

  has(high: number, low: number): boolean {
    const chunk = this.findChunk(chunkKey(high, low));
    return chunk !== undefined && chunkHas(chunk, low & 0xffff);
  }

  addAll(other: SequenceSet): void {
    for (const [key, chunk] of other.chunks)
      for (const member of membersOf(chunk))
        this.add(Math.floor(key / chunkSpan), (key % chunkSpan) * chunkSpan + member);
  }

  /** Removes every member of `other` from this set, and returns the number of members removed. */
  deleteAll(other: SequenceSet): number {
    let deleted = 0;
    for (const [key, otherChunk] of other.chunks) {
      const ownChunk = this.chunks.get(key);
      if (ownChunk === undefined) continue;
      const count =
        ownChunk.bits === undefined ? deleteFromList(ownChunk, otherChunk) : deleteFromBits(ownChunk.bits, otherChunk);
      ownChunk.size -= count;
      deleted += count;
    }
    this.size -= deleted;
    return deleted;
  }

  /** Returns the size of the intersection with `other`. */
  countCommon(other: SequenceSet): number {
    let count = 0;
    for (const [key, otherChunk] of other.chunks) {
      const ownChunk = this.chunks.get(key);
      if (ownChunk === undefined) continue;
      for (const member of membersOf(otherChunk)) if (chunkHas(ownChunk, member)) count++;
    }
    return count;
  }

  /**
   * Counts the members from `first` to `last` inclusive. The cost depends on the chunks in the range, not on its width.
   */
  countRange(first: bigint, last: bigint): number {
    let count = 0;
    const firstKey = Number(first >> 16n);
    const lastKey = Number(last >> 16n);
    const keys = (this.sortedKeys ??= Float64Array.from(this.chunks.keys()).sort());
    for (let at = lowerBound(keys, keys.length, firstKey); at < keys.length && keys[at]! <= lastKey; at++) {
      const key = keys[at]!;
      const chunk = this.chunks.get(key)!;
      const from = key === firstKey ? Number(first & 0xffffn) : 0;
      const to = key === lastKey ? Number(last & 0xffffn) : chunkSpan - 1;
      count += countBelow(chunk, to + 1) - countBelow(chunk, from);
    }
    return count;
  }

  first(): bigint | undefined {
    let lowestKey = Infinity;
    for (const [key, chunk] of this.chunks) if (chunk.size > 0 && key < lowestKey) lowestKey = key;
    const chunk = this.chunks.get(lowestKey);
    if (chunk === undefined) return undefined;
    for (const member of membersOf(chunk)) return BigInt(lowestKey) * BigInt(chunkSpan) + BigInt(member);
    return undefined;
  }

  private findChunk(key: number): Chunk | undefined {
    if (key === this.lastKey) return this.lastChunk;
    const chunk = this.chunks.get(key);
    if (chunk !== undefined) {
      this.lastKey = key;
      this.lastChunk = chunk;
    }
    return chunk;
  }

  private getOrCreateChunk(key: number): Chunk {
    const found = this.findChunk(key);
    if (found !== undefined) return found;
    this.reserveMemory(emptyChunkBytes);
    const chunk = { size: 0, list: new Uint16Array(8) };
    this.chunks.set(key, chunk);
    this.sortedKeys = undefined;
    this.lastKey = key;
    this.lastChunk = chunk;
    return chunk;
  }

  private reserveMemory(bytes: number): void {
    this.bytes = requireWithinLimit(this.bytes + bytes, this.maxBytes, 'the memory needed to track sequences');
  }
}

/** Returns the key of the chunk that contains a sequence. The key has at most 48 bits, so it is exact as a number. */
function chunkKey(high: number, low: number): number {
  return high * chunkSpan + (low >>> 16);
}

function addToList(chunk: Chunk, member: number): boolean {
  const { list, size } = chunk;
  let at = size;
  // Sequences almost always arrive in ascending order, so check the end of the list first.
  if (size > 0 && list[size - 1]! >= member) {
    at = lowerBound(list, size, member);
    if (list[at] === member) return false;
  }
  if (size === maxListLength) {
    chunk.bits = buildBitmap(chunk);
    chunk.list = emptyList;
    return addToBits(chunk.bits, member);
  }
  if (size === list.length) {
    chunk.list = new Uint16Array(2 * size);
    chunk.list.set(list);
  }
  if (at < size) chunk.list.copyWithin(at + 1, at, size);
  chunk.list[at] = member;
  return true;
}

/** Removes the members of `others` from a chunk's sorted list, and returns the number of members removed. */
function deleteFromList({ list, size }: Chunk, others: Chunk): number {
  let kept = 0;
  for (let at = 0; at < size; at++) if (!chunkHas(others, list[at]!)) list[kept++] = list[at]!;
  return size - kept;
}

function deleteFromBits(bits: Uint32Array, others: Chunk): number {
  let count = 0;
  for (const member of membersOf(others)) {
    const bit = 1 << (member & 31);
    if ((bits[member >>> 5]! & bit) === 0) continue;
    bits[member >>> 5]! ^= bit;
    count++;
  }
  return count;
}

function addToBits(bits: Uint32Array, member: number): boolean {
  const word = bits[member >>> 5]!;
  const bit = 1 << (member & 31);
  if (word & bit) return false;
  bits[member >>> 5] = word | bit;
  return true;
}

function chunkHas(chunk: Chunk, member: number): boolean {
  if (chunk.bits !== undefined) return (chunk.bits[member >>> 5]! & (1 << (member & 31))) !== 0;
  const at = lowerBound(chunk.list, chunk.size, member);
  return at < chunk.size && chunk.list[at] === member;
}

/** Returns the index of the first element that is not less than `member`, or `size` if there is none. */
function lowerBound(list: Uint16Array | Float64Array, size: number, member: number): number {
  let from = 0;
  let to = size;
  while (from < to) {
    const middle = (from + to) >>> 1;
    if (list[middle]! < member) from = middle + 1;
    else to = middle;
  }
  return from;
}

/** Counts the members below `bound`, which may be one past the highest possible member. */
function countBelow(chunk: Chunk, bound: number): number {
  if (bound === chunkSpan) return chunk.size;
  if (chunk.bits === undefined) return lowerBound(chunk.list, chunk.size, bound);
  let count = 0;
  for (let word = 0; word < bound >>> 5; word++) count += bitCount(chunk.bits[word]!);
  return count + bitCount(chunk.bits[bound >>> 5]! & ((1 << (bound & 31)) - 1));
}

function bitCount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x5555_5555);
  const nibbles = (pairs & 0x3333_3333) + ((pairs >>> 2) & 0x3333_3333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f_0f0f, 0x0101_0101) >>> 24;
}

function buildBitmap({ list, size }: Chunk): Uint32Array {
  const bits = new Uint32Array(chunkSpan / 32);
  for (let i = 0; i < size; i++) bits[list[i]! >>> 5]! |= 1 << (list[i]! & 31);
  return bits;
}

/** Yields all members in ascending order. */
function* membersOf(chunk: Chunk): Generator<number> {
  if (chunk.bits === undefined) {
    for (let i = 0; i < chunk.size; i++) yield chunk.list[i]!;
    return;
  }
  for (let word = 0; word < chunk.bits.length; word++) {
    for (let rest = chunk.bits[word]!; rest !== 0; rest &= rest - 1) {
      yield word * 32 + (31 - Math.clz32(rest & -rest));
    }
  }
}
