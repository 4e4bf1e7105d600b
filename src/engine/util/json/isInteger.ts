import type { Integer } from '../../model';

/** Returns whether a parsed JSON value is an integer. The parser returns large integers as bigints. */
export function isInteger(value: unknown): value is Integer {
  return typeof value === 'bigint' || Number.isInteger(value);
}

export function integerOrZero(value: unknown): bigint {
  return isInteger(value) ? BigInt(value) : 0n;
}

/** Returns whether a value is a nonnegative safe integer. */
export function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}
