import type { SequenceSet } from '../bytes/sequenceSet';

/** An inclusive range of sequences. */
export interface SequenceRange {
  firstSeq: bigint;
  lastSeq: bigint;
}

/**
 * Counts the members of `kept` in each part of a stream. Only sequences within `ranges` are counted.
 *
 * @param ends Last sequence of each part, in ascending order.
 * @param ranges Ranges to include, in ascending order.
 */
export function countInParts(kept: SequenceSet, ends: readonly bigint[], ranges: readonly SequenceRange[]): number[] {
  const counts = ends.map(() => 0);
  let part = 0;
  for (const { firstSeq, lastSeq } of ranges) {
    let from = firstSeq;
    while (part < ends.length && from <= lastSeq) {
      const end = ends[part]!;
      const to = end < lastSeq ? end : lastSeq;
      if (from <= to) {
        counts[part]! += kept.countRange(from, to);
        from = to + 1n;
      }
      if (end <= lastSeq) part++;
    }
  }
  return counts;
}
