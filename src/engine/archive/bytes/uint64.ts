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
