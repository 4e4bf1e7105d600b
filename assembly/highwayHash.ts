import { keyAt, masksAt, resultsAt, stateAt } from './layout';

/** Initializes the byte masks. Call once at startup. */
export function makeMasks(): void {
  v128.store(masksAt, i8x16.splat(-1));
}

/** Initializes the hash state from the key at `keyAt`. */
export function beginHash(): void {
  const keyLow = v128.load(keyAt);
  const keyHigh = v128.load(keyAt, 16);
  const aLow = i64x2(0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0);
  const aHigh = i64x2(0x13198a2e03707344, 0x243f6a8885a308d3);
  const bLow = i64x2(0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c);
  const bHigh = i64x2(0xbe5466cf34e90c6c, 0x452821e638d01377);
  v128.store(stateAt, v128.xor(aLow, keyLow));
  v128.store(stateAt, v128.xor(aHigh, keyHigh), 16);
  v128.store(stateAt, v128.xor(bLow, halvesSwapped(keyLow)), 32);
  v128.store(stateAt, v128.xor(bHigh, halvesSwapped(keyHigh)), 48);
  v128.store(stateAt, aLow, 64);
  v128.store(stateAt, aHigh, 80);
  v128.store(stateAt, bLow, 96);
  v128.store(stateAt, bHigh, 112);
}

/** Adds `size` bytes to the hash state. `size` must be a multiple of 32. */
export function addToHash(at: u32, size: u32): void {
  hash(at, size, false);
}

/** Finishes the HighwayHash-64 with `size` final bytes, and stores it at `resultsAt`. */
export function endHash(at: u32, size: u32): void {
  store<u64>(resultsAt, hash(at, size, true));
}

/**
 * Returns the HighwayHash-64 of the bytes already in the state followed by the `size` bytes at `at`. May read up to 16
 * bytes past the end of the input.
 *
 * @param isLast If false, only adds the bytes to the state. `size` must then be a multiple of 32, and the return value
 * is meaningless.
 */
export function hash(at: u32, size: u32, isLast: bool): u64 {
  let v0Low = v128.load(stateAt);
  let v0High = v128.load(stateAt, 16);
  let v1Low = v128.load(stateAt, 32);
  let v1High = v128.load(stateAt, 48);
  let aLow = v128.load(stateAt, 64);
  let aHigh = v128.load(stateAt, 80);
  let bLow = v128.load(stateAt, 96);
  let bHigh = v128.load(stateAt, 112);
  const end = at + (size & ~31);
  let rest = size & 31;
  let turns = isLast ? 4 : 0;
  for (;;) {
    let low = i32x4.splat(0);
    let high = low;
    if (at < end) {
      low = v128.load(at);
      high = v128.load(at, 16);
      at += 32;
    } else if (rest !== 0) {
      const count = i64x2.splat(((<u64>rest) << 32) | (<u64>rest));
      v0Low = i64x2.add(v0Low, count);
      v0High = i64x2.add(v0High, count);
      v1Low = turned(v1Low, rest);
      v1High = turned(v1High, rest);
      // Pad the remainder as HighwayHash specifies: whole words first, and the trailing bytes in a separate lane.
      if (rest >= 16) {
        low = v128.load(at);
        high = i32x4.replace_lane(firstBytes(at + 16, (rest - 16) & ~3), 3, load<u32>(at + rest - 4));
      } else {
        low = firstBytes(at, rest & ~3);
        const odd = rest & 3;
        if (odd !== 0) {
          const from = at + (rest & ~3);
          const bytes =
            (<u32>load<u8>(from)) |
            ((<u32>load<u8>(from + (odd >>> 1))) << 8) |
            ((<u32>load<u8>(from + odd - 1)) << 16);
          high = i32x4.replace_lane(high, 0, bytes);
        }
      }
      rest = 0;
    } else if (turns !== 0) {
      low = halvesSwapped(v0High);
      high = halvesSwapped(v0Low);
      turns--;
    } else break;
    v1Low = i64x2.add(v1Low, i64x2.add(aLow, low));
    v1High = i64x2.add(v1High, i64x2.add(aHigh, high));
    aLow = v128.xor(aLow, lowTimesHigh(v1Low, v0Low));
    aHigh = v128.xor(aHigh, lowTimesHigh(v1High, v0High));
    v0Low = i64x2.add(v0Low, bLow);
    v0High = i64x2.add(v0High, bHigh);
    bLow = v128.xor(bLow, lowTimesHigh(v0Low, v1Low));
    bHigh = v128.xor(bHigh, lowTimesHigh(v0High, v1High));
    v0Low = i64x2.add(v0Low, zipped(v1Low));
    v0High = i64x2.add(v0High, zipped(v1High));
    v1Low = i64x2.add(v1Low, zipped(v0Low));
    v1High = i64x2.add(v1High, zipped(v0High));
  }
  if (!isLast) {
    v128.store(stateAt, v0Low);
    v128.store(stateAt, v0High, 16);
    v128.store(stateAt, v1Low, 32);
    v128.store(stateAt, v1High, 48);
    v128.store(stateAt, aLow, 64);
    v128.store(stateAt, aHigh, 80);
    v128.store(stateAt, bLow, 96);
    v128.store(stateAt, bHigh, 112);
  }
  return i64x2.extract_lane(i64x2.add(i64x2.add(v0Low, v1Low), i64x2.add(aLow, bLow)), 0);
}

/** Multiplies, in each 64-bit lane, the lower half of `one` by the upper half of `other`. */
function lowTimesHigh(one: v128, other: v128): v128 {
  return i64x2.extmul_low_i32x4_u(v128.shuffle<u32>(one, one, 0, 2, 0, 2), v128.shuffle<u32>(other, other, 1, 3, 1, 3));
}

function zipped(v: v128): v128 {
  return v128.shuffle<u8>(v, v, 3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7);
}

function halvesSwapped(v: v128): v128 {
  return v128.shuffle<u32>(v, v, 1, 0, 3, 2);
}

/** Rotates each 32-bit lane left by `bits`. */
function turned(v: v128, bits: u32): v128 {
  return v128.or(i32x4.shl(v, bits), i32x4.shr_u(v, 32 - bits));
}

/** Loads the first `count` bytes at `at`, and zeroes the remaining lanes. */
export function firstBytes(at: u32, count: u32): v128 {
  return v128.and(v128.load(at), v128.load(masksAt + 16 - count));
}
