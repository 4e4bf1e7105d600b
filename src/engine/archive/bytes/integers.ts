import { archiveDamagedError } from './archiveErrors';

/** Maximum length of a varint in bytes. */
export const maxVarintBytes = 10;

/** Writes a Go varint, given its unsigned 32-bit halves, and returns the offset after it. */
export function writeVarint(target: Uint8Array, at: number, high: number, low: number): number {
  while (high !== 0 || low > 0x7f) {
    target[at++] = low | 0x80;
    low = ((low >>> 7) | (high << 25)) >>> 0;
    high >>>= 7;
  }
  target[at] = low;
  return at + 1;
}

/** Encodes numbers as consecutive Go varints. A negative number wraps around, as an unsigned integer does in Go. */
export function encodeVarints(numbers: readonly bigint[]): Uint8Array {
  const bytes = new Uint8Array(numbers.length * maxVarintBytes);
  const size = numbers.reduce((at, number) => writeVarint(bytes, at, ...splitIntoHalves(number)), 0);
  return bytes.subarray(0, size);
}

/** Maps a signed integer to the unsigned one that Go writes for it. */
export function toZigzag(value: bigint): bigint {
  return value < 0n ? ~(value << 1n) : value << 1n;
}

/**
 * Reads Go varints from `bytes[position..end)`. Each value is stored in `high` and `low` as unsigned 32-bit halves,
 * which keeps all 64 bits exact without allocating a bigint per message.
 */
export class VarintReader {
  bytes: Uint8Array = new Uint8Array(0);
  position = 0;
  end = 0;
  high = 0;
  low = 0;

  setInput(bytes: Uint8Array, position: number, end: number): this {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
    return this;
  }

  /**
   * Reads an unsigned varint. Returns false without consuming anything if the input ends first.
   *
   * @throws BackupError `archiveDamaged` if the value exceeds 64 bits.
   */
  read(): boolean {
    const bytes = this.bytes;
    const end = this.end;
    let p = this.position;
    let low = 0;
    let high = 0;
    for (let shift = 0; p < end; shift += 7) {
      const byte = bytes[p++]!;
      const part = byte & 0x7f;
      if (shift < 28) low |= part << shift;
      else if (shift === 28) {
        low |= part << 28;
        high = part >>> 4;
      } else high |= part << (shift - 32);
      if (byte < 0x80) {
        if (shift === 63 && byte > 1) break;
        this.low = low >>> 0;
        this.high = high >>> 0;
        this.position = p;
        return true;
      }
      if (shift === 63) break;
    }
    if (p - this.position >= 10) throw archiveDamagedError('a number exceeds 64 bits');
    return false;
  }

  /** The most recently read varint as a number. Exact only below 2^53. */
  get number(): number {
    return this.high * 0x1_0000_0000 + this.low;
  }

  /** The most recently read varint as a bigint. */
  get bigint(): bigint {
    return uint64FromHalves(this.high, this.low);
  }

  /** The most recently read varint, decoded as a zigzag-encoded signed integer. */
  get signed(): bigint {
    return fromZigzag(this.bigint);
  }
}

/** Reverses {@link toZigzag}. */
export function fromZigzag(value: bigint): bigint {
  return (value >> 1n) ^ -(value & 1n);
}

/**
 * Combines two 32-bit halves into an unsigned 64-bit integer. Values are read as halves because a bigint for each would
 * be slow.
 */
export function uint64FromHalves(high: number, low: number): bigint {
  return high === 0 ? BigInt(low) : (BigInt(high >>> 0) << 32n) | BigInt(low);
}

/** Checks whether one unsigned 64-bit integer is greater than another, given their 32-bit halves. */
export function isUint64Greater(high: number, low: number, otherHigh: number, otherLow: number): boolean {
  return high > otherHigh || (high === otherHigh && low > otherLow);
}

/** Splits a 64-bit integer into unsigned 32-bit halves. A negative value is split in two's complement. */
export function splitIntoHalves(value: bigint): [high: number, low: number] {
  return [Number(BigInt.asUintN(32, value >> 32n)), Number(BigInt.asUintN(32, value))];
}

/** Reads an unsigned little-endian 32-bit integer. */
export function readUint32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}
