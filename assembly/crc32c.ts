import { foldWindowAt, foldRemainderAt, crcTablesAt } from './layout';

const polynomial: u32 = 0x82f63b78;

/**
 * Folding distances in bytes. Modulo the CRC-32C polynomial, x^5275 = x^4508 + x^2751 + 1. The identity also holds if
 * the exponents are multiplied by a power of two, and therefore for whole bytes: a byte can be dropped if it is XORed
 * into the bytes 767, 2524 and 5275 positions later. This needs no table and processes 16 bytes at a time.
 */
const nearDistance: u32 = 767;
const middleDistance: u32 = 2524;
const farDistance: u32 = 5275;
/**
 * Number of recently folded bytes that must be retained. `bytesPerWindowMove` is the number of bytes folded before
 * that window is moved.
 */
const windowBytes: u32 = 5280;
const bytesPerWindowMove: u32 = 8192;

/** Builds the lookup tables. Call once at startup. */
export function initCrcTables(): void {
  for (let byte: u32 = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
    store<u32>(crcTablesAt + 4 * byte, crc);
  }
  for (let at = crcTablesAt + 1024; at < crcTablesAt + 8192; at += 4) {
    const previous = load<u32>(at - 1024);
    store<u32>(at, (previous >>> 8) ^ load<u32>(crcTablesAt + 4 * (previous & 255)));
  }
}

/** Computes the CRC-32C of the `size` bytes at `at`. */
export function crc32c(at: u32, size: u32): u32 {
  if (size < 2 * windowBytes) return ~updateCrcWithTables(-1, at, size);
  return ~updateCrcWithTables(0, foldRemainderAt, foldInput(at, size));
}

/**
 * Folds the input into a shorter sequence at `foldRemainderAt` and returns its length. With an initial value of 0
 * instead of -1, the CRC of that sequence equals the CRC of the input.
 */
function foldInput(at: u32, size: u32): u32 {
  const foldedBytes = (size - farDistance) & ~15;
  memory.fill(foldWindowAt, 0, windowBytes);
  // An initial CRC of all ones is equivalent to inverting the first four bytes.
  let initialCrcMask = i32x4(-1, 0, 0, 0);
  let to = foldWindowAt + windowBytes;
  for (const end = at + foldedBytes; at < end; at += 16) {
    if (to === foldWindowAt + windowBytes + bytesPerWindowMove) {
      memory.copy(foldWindowAt, to - windowBytes, windowBytes);
      to = foldWindowAt + windowBytes;
    }
    v128.store(to, v128.xor(initialCrcMask, xorWithFoldedBytes(at, to)));
    initialCrcMask = i32x4.splat(0);
    to += 16;
  }
  // The tail receives the folded bytes, but is not folded any further.
  const tailBytes = size - foldedBytes;
  memory.fill(to, 0, tailBytes + 16);
  for (let offset: u32 = 0; offset < tailBytes; offset += 16)
    v128.store(foldRemainderAt + offset, xorWithFoldedBytes(at + offset, to + offset));
  return tailBytes;
}

function xorWithFoldedBytes(at: u32, to: u32): v128 {
  const partialXor = v128.xor(v128.load(at), v128.load(to - nearDistance));
  return v128.xor(partialXor, v128.xor(v128.load(to - middleDistance), v128.load(to - farDistance)));
}

/** Updates a running CRC with the lookup tables. The result is not yet inverted. */
function updateCrcWithTables(crc: u32, at: u32, size: u32): u32 {
  const end = at + size;
  for (; at + 8 <= end; at += 8) {
    const a = load<u32>(at) ^ crc;
    const b = load<u32>(at, 4);
    crc =
      lookUpCrc(7, a & 255) ^
      lookUpCrc(6, (a >>> 8) & 255) ^
      lookUpCrc(5, (a >>> 16) & 255) ^
      lookUpCrc(4, a >>> 24) ^
      lookUpCrc(3, b & 255) ^
      lookUpCrc(2, (b >>> 8) & 255) ^
      lookUpCrc(1, (b >>> 16) & 255) ^
      lookUpCrc(0, b >>> 24);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ lookUpCrc(0, (crc ^ load<u8>(at)) & 255);
  return crc;
}

function lookUpCrc(tableIndex: u32, byte: u32): u32 {
  return load<u32>(crcTablesAt + 1024 * tableIndex + 4 * byte);
}
