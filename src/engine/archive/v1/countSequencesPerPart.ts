import { minBigint } from '../../util/bigintBounds';
import type { SequenceSet } from '../bytes/sequenceSet';

/** An inclusive range of sequences. */
export interface SequenceRange {
  firstSeq: bigint;
  lastSeq: bigint;
}

/**
 * Counts the members of `liveSequences` in each part of a stream. Only sequences within `ranges` are counted.
 *
 * @param partLastSequences Last sequence of each part, in ascending order.
 * @param ranges Ranges to include, in ascending order.
 */
export function countSequencesPerPart(
  liveSequences: SequenceSet,
  partLastSequences: readonly bigint[],
  ranges: readonly SequenceRange[],
): number[] {
  const counts = partLastSequences.map(() => 0);
  let part = 0;
  for (const { firstSeq, lastSeq } of ranges) {
    let from = firstSeq;
    while (part < partLastSequences.length && from <= lastSeq) {
      const end = partLastSequences[part]!;
      const to = minBigint(end, lastSeq);
      if (from <= to) {
        counts[part]! += liveSequences.countRange(from, to);
        from = to + 1n;
      }
      if (end <= lastSeq) part++;
    }
  }
  return counts;
}
