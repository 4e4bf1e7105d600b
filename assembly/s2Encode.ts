import { encodedAt, encodedBytes, matchTableAt, matchTableBits } from './layout';

/** Number of bytes at the end of the input in which no match starts, so that eight bytes can always be loaded. */
const tailBytes: u32 = 8;
/** Maximum size of the tags for one literal and one copy. */
const maxTagBytes: u32 = 16;
/** Number of bytes without a match after which the search advances by one more byte per step, as a power of two. */
const skipShift: u32 = 5;

/**
 * Compresses `size` bytes at `source` (at most 4 MiB) into S2 block elements at `encodedAt`, without the length prefix.
 * The same input always produces the same output.
 *
 * @returns The size of the output, or 0 if it would not be smaller than the input or does not fit.
 */
export function encode(source: u32, size: u32): u32 {
  if (size <= tailBytes) return 0;
  memory.fill(matchTableAt, 0, 4 << matchTableBits);
  const end = source + size;
  const searchEnd = end - tailBytes;
  const targetEnd = encodedAt + min(size, encodedBytes);
  let d = encodedAt;
  let literalAt = source;
  for (let s = source + 1; s < searchEnd;) {
    const word = load<u64>(s);
    const slot = slotOf(word);
    let candidate = source + load<u32>(slot);
    store<u32>(slot, s - source);
    if (load<u32>(candidate) !== <u32>word) {
      s += 1 + ((s - literalAt) >>> skipShift);
      continue;
    }
    let length = 4 + countEqualBytes(candidate + 4, s + 4, end);
    for (; s > literalAt && candidate > source && load<u8>(candidate - 1) === load<u8>(s - 1); length++) {
      candidate--;
      s--;
    }
    if (d + (s - literalAt) + maxTagBytes > targetEnd) return 0;
    d = writeCopy(writeLiteral(d, literalAt, s - literalAt), s - candidate, length);
    literalAt = s += length;
    if (s < searchEnd) store<u32>(slotOf(load<u64>(s - 2)), s - 2 - source);
  }
  if (d + (end - literalAt) + maxTagBytes > targetEnd) return 0;
  return writeLiteral(d, literalAt, end - literalAt) - encodedAt;
}

/** Returns the address of the table slot that remembers the last position of the first six bytes of `word`. */
function slotOf(word: u64): u32 {
  return matchTableAt + 4 * <u32>(((word << 16) * 227718039650203) >>> (64 - matchTableBits));
}

/** Counts the leading bytes that are equal at `earlier` and `at`, up to `end`. May read 15 bytes past `end`. */
function countEqualBytes(earlier: u32, at: u32, end: u32): u32 {
  const maxCount = end - at;
  for (let count: u32 = 0; count < maxCount; count += 16) {
    const differences = i8x16.bitmask(i8x16.ne(v128.load(earlier + count), v128.load(at + count)));
    if (differences !== 0) return min(maxCount, count + <u32>ctz(differences));
  }
  return maxCount;
}

/** Writes a literal unless it is empty, and returns the address after it. May write 15 bytes past that address. */
function writeLiteral(d: u32, from: u32, size: u32): u32 {
  if (size === 0) return d;
  const field = size - 1;
  const fieldBytes: u32 = field < 60 ? 0 : field < 0x100 ? 1 : field < 0x1_0000 ? 2 : 3;
  store<u32>(d, fieldBytes === 0 ? field << 2 : (field << 8) | ((59 + fieldBytes) << 2));
  d += 1 + fieldBytes;
  if (size > 256) memory.copy(d, from, size);
  else for (let i: u32 = 0; i < size; i += 16) v128.store(d + i, v128.load(from + i));
  return d + size;
}

/** Writes a copy of at least four bytes, and returns the address after it. */
function writeCopy(d: u32, offset: u32, length: u32): u32 {
  if (length < 12 && offset < 0x800) {
    store<u16>(d, <u16>(((offset & 0xff) << 8) | ((offset >>> 8) << 5) | ((length - 4) << 2) | 1));
    return d + 2;
  }
  // A copy holds up to 64 bytes. The rest, at least eight bytes, follows as a repeat.
  const firstLength = length > 64 ? <u32>57 : length;
  const isNear = offset < 0x1_0000;
  store<u8>(d, <u8>(((firstLength - 1) << 2) | (isNear ? 2 : 3)));
  store<u32>(d + 1, offset);
  d += isNear ? 3 : 5;
  return firstLength === length ? d : writeRepeat(d, length - firstLength);
}

/** Writes a copy of at least eight bytes with the previous offset, and returns the address after it. */
function writeRepeat(d: u32, length: u32): u32 {
  const lengthBytes: u32 = length < 264 ? 1 : length < 65_796 ? 2 : 3;
  store<u16>(d, <u16>(((4 + lengthBytes) << 2) | 1));
  store<u32>(d + 2, length - (lengthBytes === 1 ? 8 : lengthBytes === 2 ? 260 : 65_540));
  return d + 2 + lengthBytes;
}
