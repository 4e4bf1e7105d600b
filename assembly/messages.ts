import { firstBytes, hash } from './highwayHash';
import { resultsAt } from './layout';

/** Message flags returned by {@link record} and {@link entry}. */
const hasOddForm = 1;
const hasTtl = 2;
/**
 * Flags returned only by {@link entry}: `found` if the header numbers are complete, and `isSeen` if the subject and
 * headers are too.
 */
const found = 4;
const isSeen = 8;

const subjectTooLong = -1;
const headersTooLong = -2;
const wrongHash = -3;
const numberTooLong = -4;

const headSize: u32 = 22;
const hashSize: u32 = 8;

/**
 * Parses the complete block record at `at`, and verifies its hash with the key at `keyAt`. Stores these results at
 * `resultsAt`: the sequence and the timestamp as two halves each, the start and end addresses of the subject and of the
 * headers, and the two halves of the hash.
 *
 * The hash covers the sequence, timestamp, subject, headers and body, but not the length fields between them. The
 * hashed fields are moved together in place, so the record is modified.
 */
export function record(at: u32): i32 {
  const word = load<u32>(at);
  const size = word & 0x7fff_ffff;
  const lengthSize: u32 = word >>> 31 ? 4 : 0;
  const subjectSize: u32 = load<u16>(at, 20);
  const room = <i32>size - <i32>(headSize + hashSize + lengthSize + subjectSize);
  if (room < 0) return subjectTooLong;
  const numbers = v128.load(at, 4);
  v128.store(resultsAt, numbers);
  let subjectAt = at + headSize;
  let flags = breaksLine(subjectAt, subjectSize) ? hasOddForm : 0;
  let headersAt: u32 = 0;
  let headersSize: u32 = 0;
  if (lengthSize !== 0) {
    headersAt = subjectAt + subjectSize + 4;
    headersSize = load<u32>(headersAt - 4);
    if (headersSize > <u32>room) return headersTooLong;
    flags |= formOfHeaders(headersAt, headersSize);
    moveUp(subjectAt, subjectSize);
    subjectAt += 4;
  }
  v128.store(subjectAt - 16, numbers);
  store<u32>(resultsAt, subjectAt, 16);
  store<u32>(resultsAt, subjectAt + subjectSize, 20);
  store<u32>(resultsAt, headersAt, 24);
  store<u32>(resultsAt, headersAt + headersSize, 28);
  const hashAt = at + size - hashSize;
  const sum = hash(subjectAt - 16, hashAt - subjectAt + 16, true);
  store<u64>(resultsAt, sum, 32);
  return sum === load<u64>(hashAt) ? flags : wrongHash;
}

/**
 * Parses the start of the NATSARC1 entry at `at`, reading no further than `end`. Stores these results at `resultsAt`:
 * the encoded size of the five header numbers, then the numbers as two halves each (name size, timestamp, sequence,
 * header size and payload size).
 *
 * @returns Message flags, a negative error code, or 0 if the input ends within the header numbers.
 */
export function entry(at: u32, end: u32, longestHeaders: u32): i32 {
  let p = at;
  for (let to = resultsAt + 8; to < resultsAt + 48; to += 8) {
    let value: u64 = 0;
    for (let shift: u64 = 0; ; shift += 7) {
      if (p === end) return 0;
      const byte = <u64>load<u8>(p++);
      value |= (byte & 0x7f) << shift;
      if (shift === 63 && byte > 1) return numberTooLong;
      if (byte < 0x80) break;
    }
    store<u64>(to, value);
  }
  store<u32>(resultsAt, p - at);
  const nameSize = load<u64>(resultsAt, 8);
  const headersSize = load<u64>(resultsAt, 32);
  const looksInto = headersSize <= <u64>longestHeaders;
  const left = <u64>(end - p);
  // Compare the sizes separately, because their sum could overflow 64 bits.
  if (nameSize > left || (looksInto && headersSize > left - nameSize)) return found;
  const name = <u32>nameSize;
  let flags = found | isSeen | (breaksLine(p, name) ? hasOddForm : 0);
  if (headersSize !== 0) flags |= looksInto ? formOfHeaders(p + name, <u32>headersSize) : hasOddForm;
  return flags;
}

/** Moves `size` bytes up by four. Up to 15 preceding bytes are moved as well. */
function moveUp(at: u32, size: u32): void {
  for (let end = size; end > 0; end = end > 16 ? end - 16 : 0) v128.store(at + end - 12, v128.load(at + end - 16));
}

/** Checks whether a subject contains a space, tab or line break, so that it could not be sent in a protocol line. */
function breaksLine(at: u32, size: u32): bool {
  for (let done: u32 = 0; done < size; done += 16) {
    const text = size - done >= 16 ? v128.load(at + done) : firstBytes(at + done, size - done);
    const spaces = v128.or(i8x16.eq(text, i8x16.splat(0x20)), i8x16.eq(text, i8x16.splat(0x09)));
    const ends = v128.or(i8x16.eq(text, i8x16.splat(0x0a)), i8x16.eq(text, i8x16.splat(0x0d)));
    if (v128.any_true(v128.or(spaces, ends))) return true;
  }
  return false;
}

const version: u64 = 0x302e_312f_5354_414e;
const emptyLine: u32 = 0x0a0d_0a0d;
/** CRLF followed by "Nats-TTL:", as two overlapping little-endian words. */
const ttlBegins: u64 = 0x542d_7374_614e_0a0d;
const ttlEnds: u32 = 0x3a4c_5454;

/**
 * Returns the flags for a header block. Headers from client libraries start with the version and end with their only
 * empty line. The server accepts any bytes as headers, so another form may be what a client published. It may also
 * indicate a shifted boundary between headers and body, which the record checksum does not cover.
 */
function formOfHeaders(at: u32, size: u32): i32 {
  let firstEmpty: u32 = size;
  let flags = 0;
  for (let done: u32 = 0; done < size; done += 16) {
    const text = size - done >= 16 ? v128.load(at + done) : firstBytes(at + done, size - done);
    for (let breaks = i8x16.bitmask(i8x16.eq(text, i8x16.splat(0x0d))); breaks !== 0; breaks &= breaks - 1) {
      const from = done + <u32>ctz(breaks);
      if (firstEmpty === size && from + 4 <= size && load<u32>(at + from) === emptyLine) firstEmpty = from;
      const isTtl = load<u64>(at + from) === ttlBegins && load<u32>(at + from, 7) === ttlEnds;
      if (isTtl && from + 11 <= size) flags |= hasTtl;
    }
  }
  const isUsual = size >= 12 && load<u64>(at) === version && firstEmpty === size - 4;
  return isUsual ? flags : flags | hasOddForm;
}
