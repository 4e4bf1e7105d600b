export function minBigint(one: bigint, other: bigint): bigint {
  return one < other ? one : other;
}

export function maxBigint(one: bigint, other: bigint): bigint {
  return one > other ? one : other;
}
