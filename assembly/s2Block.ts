import { resultsAt } from './layout';

/** Return codes of {@link decode}. */
const success = 0;
const badLiteral = 1;
const badCopy = 2;
const badLength = 3;

/**
 * Decodes the S2 block elements from `source` up to `end` into exactly `length` bytes at `target`. May read up to 16
 * bytes past either range, and write up to 64 bytes past the target. On failure, the first word at `resultsAt` is the
 * number of bytes decoded.
 */
export function decode(source: u32, end: u32, target: u32, length: u32): i32 {
  const targetEnd = target + length;
  let s = source;
  let d = target;
  // An offset of 0 is invalid, so a repeat before the first copy fails.
  let offset: u32 = 0;
  let status = success;
  while (s < end) {
    const tag: u32 = load<u8>(s++);
    const kind = tag & 3;
    let size: u32 = tag >>> 2;
    if (kind === 0) {
      if (size >= 60) {
        const bytes = size - 59;
        size = readLittleEndian(s, bytes);
        s += bytes;
      }
      // Compare before adding one, because the size could be the maximum u32 and overflow.
      if (s > end || size >= end - s || size >= targetEnd - d) {
        status = badLiteral;
        break;
      }
      size++;
      if (size > bulkCopyThreshold) memory.copy(d, s, size);
      else for (let i: u32 = 0; i < size; i += 16) v128.store(d + i, v128.load(s + i));
      s += size;
      d += size;
      continue;
    }
    if (kind === 1) {
      const encodedOffset = ((tag & 0xe0) << 3) | load<u8>(s++);
      size &= 7;
      if (encodedOffset !== 0) offset = encodedOffset;
      else if (size >= 5) {
        // A repeat of the previous offset, with its length in one to three extra bytes.
        const bytes = size - 4;
        size = readLittleEndian(s, bytes) + (bytes === 1 ? 4 : bytes === 2 ? 1 << 8 : 1 << 16);
        s += bytes;
      }
      size += 4;
    } else if (kind === 2) {
      offset = load<u16>(s);
      s += 2;
      size++;
    } else {
      offset = load<u32>(s);
      s += 4;
      size++;
    }
    if (s > end || offset === 0 || offset > d - target || size > targetEnd - d) {
      status = badCopy;
      break;
    }
    copyBackReference(d, offset, size);
    d += size;
  }
  if (status === success && d !== targetEnd) status = badLength;
  store<u32>(resultsAt, d - target);
  return status;
}

/** Length in bytes above which `memory.copy` is faster than a loop. */
const bulkCopyThreshold: u32 = 512;

/**
 * Copies `size` bytes from `offset` bytes before `d`. An overlapping copy repeats the bytes that it has just written.
 */
function copyBackReference(d: u32, offset: u32, size: u32): void {
  const from = d - offset;
  const end = d + size;
  // Each copy doubles the pattern, until it is long enough to copy 16 bytes at a time.
  for (; d - from < 16 && d < end; d += d - from) v128.store(d, v128.load(from));
  for (let s = from; d < end; d += 16, s += 16) v128.store(d, v128.load(s));
}

/** Reads a little-endian integer of one to four bytes. */
function readLittleEndian(at: u32, bytes: u32): u32 {
  return load<u32>(at) & (0xffff_ffff >>> (32 - 8 * bytes));
}
