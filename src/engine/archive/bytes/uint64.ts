/**
 * Combines two 32-bit halves into an unsigned 64-bit integer. Values are read as halves because a bigint for each would
 * be slow.
 */
export function uint64FromHalves(high: number, low: number): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low);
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
