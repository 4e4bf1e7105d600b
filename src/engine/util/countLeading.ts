/**
 * Counts the items at the start of a sorted list that satisfy a condition, with a binary search. The count is also the
 * index of the first item that does not satisfy it.
 */
export function countLeading<T>(sorted: readonly T[], isLeading: (item: T) => boolean): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isLeading(sorted[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
