import { foldedAt, foldedEndAt, tablesAt } from './layout';

const polynomial: u32 = 0x82f63b78;

/**
 * Folding distances in bytes. Modulo the CRC-32C polynomial, x^5275 = x^4508 + x^2751 + 1. The identity also holds if
 * the exponents are multiplied by a power of two, and therefore for whole bytes: a byte can be dropped if it is XORed
 * into the bytes 767, 2524 and 5275 positions later. This needs no table and processes 16 bytes at a time.
 */
const near: u32 = 767;
const middle: u32 = 2524;
const far: u32 = 5275;
/**
 * Number of recently folded bytes that must be retained. `stretch` is the number of bytes folded before that window is
 * moved.
 */
const kept: u32 = 5280;
const stretch: u32 = 8192;

/** Builds the lookup tables. Call once at startup. */
export function makeTables(): void {
  for (let byte: u32 = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    store<u32>(tablesAt + 4 * byte, crc);
  }
  for (let at = tablesAt + 1024; at < tablesAt + 8192; at += 4) {
    const previous = load<u32>(at - 1024);
    store<u32>(at, (previous >>> 8) ^ load<u32>(tablesAt + 4 * (previous & 255)));
  }
}

/** Computes the CRC-32C of the `size` bytes at `at`. */
export function crc32c(at: u32, size: u32): u32 {
  if (size < 2 * kept) return ~byTables(-1, at, size);
  return ~byTables(0, foldedEndAt, fold(at, size));
}

/**
 * Folds the input into a shorter sequence at `foldedEndAt` and returns its length. With an initial value of 0 instead
 * of -1, the CRC of that sequence equals the CRC of the input.
 */
function fold(at: u32, size: u32): u32 {
  const folded = (size - far) & ~15;
  memory.fill(foldedAt, 0, kept);
  // An initial CRC of all ones is equivalent to inverting the first four bytes.
  let first = i32x4(-1, 0, 0, 0);
  let to = foldedAt + kept;
  for (const end = at + folded; at < end; at += 16) {
    if (to === foldedAt + kept + stretch) {
      memory.copy(foldedAt, to - kept, kept);
      to = foldedAt + kept;
    }
    v128.store(to, v128.xor(first, foldedInto(at, to)));
    first = i32x4.splat(0);
    to += 16;
  }
  // The tail receives the folded bytes, but is not folded any further.
  const left = size - folded;
  memory.fill(to, 0, left + 16);
  for (let done: u32 = 0; done < left; done += 16) v128.store(foldedEndAt + done, foldedInto(at + done, to + done));
  return left;
}

function foldedInto(at: u32, to: u32): v128 {
  const nearer = v128.xor(v128.load(at), v128.load(to - near));
  return v128.xor(nearer, v128.xor(v128.load(to - middle), v128.load(to - far)));
}

/** Updates a running CRC with the lookup tables. The result is not yet inverted. */
function byTables(crc: u32, at: u32, size: u32): u32 {
  const end = at + size;
  for (; at + 8 <= end; at += 8) {
    const a = load<u32>(at) ^ crc;
    const b = load<u32>(at, 4);
    crc =
      table(7, a & 255) ^
      table(6, (a >>> 8) & 255) ^
      table(5, (a >>> 16) & 255) ^
      table(4, a >>> 24) ^
      table(3, b & 255) ^
      table(2, (b >>> 8) & 255) ^
      table(1, (b >>> 16) & 255) ^
      table(0, b >>> 24);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ table(0, (crc ^ load<u8>(at)) & 255);
  return crc;
}

function table(which: u32, byte: u32): u32 {
  return load<u32>(tablesAt + 1024 * which + 4 * byte);
}
