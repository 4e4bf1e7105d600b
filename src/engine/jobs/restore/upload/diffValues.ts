import type { Difference } from '../../../results/runResults';

/** Returns the difference between two values, or an empty list if they are equal. */
export function diffValues(
  kind: Difference['kind'],
  what: string,
  expected: string | number,
  actual: string | number,
): Difference[] {
  return expected === actual ? [] : [{ kind, what, expected: String(expected), actual: String(actual) }];
}

export function describeDifference(stream: string, { what, actual, expected }: Difference): string {
  return `${stream}: ${what} is ${actual} instead of ${expected}`;
}
