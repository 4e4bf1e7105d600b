import { keyAt, masksAt, resultsAt, stateAt } from './layout';

/** Initializes the byte masks. Call once at startup. */
export function initByteMasks(): void {
  v128.store(masksAt, i8x16.splat(-1));
}

/** Initializes the hash state from the key at `keyAt`. */
export function beginHash(): void {
  const keyLow = v128.load(keyAt);
  const keyHigh = v128.load(keyAt, 16);
  const mul0Low = i64x2(0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0);
  const mul0High = i64x2(0x13198a2e03707344, 0x243f6a8885a308d3);
  const mul1Low = i64x2(0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c);
  const mul1High = i64x2(0xbe5466cf34e90c6c, 0x452821e638d01377);
  v128.store(stateAt, v128.xor(mul0Low, keyLow));
  v128.store(stateAt, v128.xor(mul0High, keyHigh), 16);
  v128.store(stateAt, v128.xor(mul1Low, swapHalves(keyLow)), 32);
  v128.store(stateAt, v128.xor(mul1High, swapHalves(keyHigh)), 48);
  v128.store(stateAt, mul0Low, 64);
  v128.store(stateAt, mul0High, 80);
  v128.store(stateAt, mul1Low, 96);
  v128.store(stateAt, mul1High, 112);
}

/** Adds `size` bytes to the hash state. `size` must be a multiple of 32. */
export function addToHash(at: u32, size: u32): void {
  updateHash(at, size, false);
}

/** Finishes the HighwayHash-64 with `size` final bytes, and stores it at `resultsAt`. */
export function endHash(at: u32, size: u32): void {
  store<u64>(resultsAt, updateHash(at, size, true));
}

/**
 * Returns the HighwayHash-64 of the bytes already in the state followed by the `size` bytes at `at`. May read up to 16
 * bytes past the end of the input.
 *
 * @param isLast If false, only adds the bytes to the state. `size` must then be a multiple of 32, and the return value
 * is meaningless.
 */
export function updateHash(at: u32, size: u32, isLast: bool): u64 {
  let v0Low = v128.load(stateAt);
  let v0High = v128.load(stateAt, 16);
  let v1Low = v128.load(stateAt, 32);
  let v1High = v128.load(stateAt, 48);
  let mul0Low = v128.load(stateAt, 64);
  let mul0High = v128.load(stateAt, 80);
  let mul1Low = v128.load(stateAt, 96);
  let mul1High = v128.load(stateAt, 112);
  const end = at + (size & ~31);
  let remainderBytes = size & 31;
  let finalRounds = isLast ? 4 : 0;
  for (;;) {
    let low = i32x4.splat(0);
    let high = low;
    if (at < end) {
      low = v128.load(at);
      high = v128.load(at, 16);
      at += 32;
    } else if (remainderBytes !== 0) {
      const count = i64x2.splat(((<u64>remainderBytes) << 32) | <u64>remainderBytes);
      v0Low = i64x2.add(v0Low, count);
      v0High = i64x2.add(v0High, count);
      v1Low = rotateLanesLeft(v1Low, remainderBytes);
      v1High = rotateLanesLeft(v1High, remainderBytes);
      // Pad the remainder as HighwayHash specifies: whole words first, and the trailing bytes in a separate lane.
      if (remainderBytes >= 16) {
        low = v128.load(at);
        high = i32x4.replace_lane(
          loadFirstBytes(at + 16, (remainderBytes - 16) & ~3),
          3,
          load<u32>(at + remainderBytes - 4),
        );
      } else {
        low = loadFirstBytes(at, remainderBytes & ~3);
        const trailingBytes = remainderBytes & 3;
        if (trailingBytes !== 0) {
          const from = at + (remainderBytes & ~3);
          const bytes =
            <u32>load<u8>(from) |
            ((<u32>load<u8>(from + (trailingBytes >>> 1))) << 8) |
            ((<u32>load<u8>(from + trailingBytes - 1)) << 16);
          high = i32x4.replace_lane(high, 0, bytes);
        }
      }
      remainderBytes = 0;
    } else if (finalRounds !== 0) {
      low = swapHalves(v0High);
      high = swapHalves(v0Low);
      finalRounds--;
    } else break;
    v1Low = i64x2.add(v1Low, i64x2.add(mul0Low, low));
    v1High = i64x2.add(v1High, i64x2.add(mul0High, high));
    mul0Low = v128.xor(mul0Low, multiplyLowByHigh(v1Low, v0Low));
    mul0High = v128.xor(mul0High, multiplyLowByHigh(v1High, v0High));
    v0Low = i64x2.add(v0Low, mul1Low);
    v0High = i64x2.add(v0High, mul1High);
    mul1Low = v128.xor(mul1Low, multiplyLowByHigh(v0Low, v1Low));
    mul1High = v128.xor(mul1High, multiplyLowByHigh(v0High, v1High));
    v0Low = i64x2.add(v0Low, zipperMerge(v1Low));
    v0High = i64x2.add(v0High, zipperMerge(v1High));
    v1Low = i64x2.add(v1Low, zipperMerge(v0Low));
    v1High = i64x2.add(v1High, zipperMerge(v0High));
  }
  if (!isLast) {
    v128.store(stateAt, v0Low);
    v128.store(stateAt, v0High, 16);
    v128.store(stateAt, v1Low, 32);
    v128.store(stateAt, v1High, 48);
    v128.store(stateAt, mul0Low, 64);
    v128.store(stateAt, mul0High, 80);
    v128.store(stateAt, mul1Low, 96);
    v128.store(stateAt, mul1High, 112);
  }
  return i64x2.extract_lane(i64x2.add(i64x2.add(v0Low, v1Low), i64x2.add(mul0Low, mul1Low)), 0);
}

/** Multiplies, in each 64-bit lane, the lower half of `one` by the upper half of `other`. */
function multiplyLowByHigh(one: v128, other: v128): v128 {
  return i64x2.extmul_low_i32x4_u(v128.shuffle<u32>(one, one, 0, 2, 0, 2), v128.shuffle<u32>(other, other, 1, 3, 1, 3));
}

function zipperMerge(v: v128): v128 {
  return v128.shuffle<u8>(v, v, 3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7);
}

function swapHalves(v: v128): v128 {
  return v128.shuffle<u32>(v, v, 1, 0, 3, 2);
}

/** Rotates each 32-bit lane left by `bits`. */
function rotateLanesLeft(v: v128, bits: u32): v128 {
  return v128.or(i32x4.shl(v, bits), i32x4.shr_u(v, 32 - bits));
}

/** Loads the first `count` bytes at `at`, and zeroes the remaining lanes. */
export function loadFirstBytes(at: u32, count: u32): v128 {
  return v128.and(v128.load(at), v128.load(masksAt + 16 - count));
}
