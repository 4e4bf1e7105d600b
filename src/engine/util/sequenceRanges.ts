/** Sets of sequences as sorted ranges that neither overlap nor touch. All sequences must be safe integers. */
import type { SequenceRange } from '../model';
import { countLeading } from './countLeading';

/** Adds sequences that are higher than all sequences in `ranges`. */
export function appendRange(ranges: SequenceRange[], first: number, last = first): void {
  const previous = ranges.at(-1);
  if (previous !== undefined && previous[1] + 1 === first) previous[1] = last;
  else if (first <= last) ranges.push([first, last]);
}

export function countSequences(ranges: readonly SequenceRange[]): number {
  return ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

/** Returns the part of `ranges` from `from` to `to`, including both. */
export function clipRanges(ranges: readonly SequenceRange[], from: number, to = Infinity): SequenceRange[] {
  return ranges
    .map(([first, last]): SequenceRange => [Math.max(first, from), Math.min(last, to)])
    .filter(([first, last]) => first <= last);
}

/** Returns whether all sequences from `first` to `last` are in `ranges`. */
export function containsRange(ranges: readonly SequenceRange[], first: number, last = first): boolean {
  const range = ranges.at(countLeading(ranges, (each) => each[1] < last));
  return range !== undefined && range[0] <= first;
}

export function containsAllRanges(ranges: readonly SequenceRange[], part: readonly SequenceRange[]): boolean {
  return part.every(([first, last]) => containsRange(ranges, first, last));
}

/** Returns the number of sequences that are in both sets. */
export function countCommonSequences(a: readonly SequenceRange[], b: readonly SequenceRange[]): number {
  let count = 0;
  for (const [first, last] of a)
    for (let at = countLeading(b, (each) => each[1] < first); at < b.length && b[at]![0] <= last; at++)
      count += Math.min(last, b[at]![1]) - Math.max(first, b[at]![0]) + 1;
  return count;
}
