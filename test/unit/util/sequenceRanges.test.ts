import assert from 'node:assert/strict';
import type { SequenceRange } from '../../../src/engine/model';
import { appendRange, clipRanges, containsRange, countSequences } from '../../../src/engine/util/sequenceRanges';

describe('sequence ranges', () => {
  const ranges: SequenceRange[] = [
    [1, 3],
    [5, 5],
    [10, 20],
  ];

  it('join sequences that touch', () => {
    const built: SequenceRange[] = [];
    for (const seq of [1, 2, 3, 5, 10]) appendRange(built, seq);
    appendRange(built, 11, 20);
    assert.deepEqual([built, countSequences(built)], [ranges, 15]);
  });

  it('are clipped at both ends, which are included', () => {
    assert.deepEqual(clipRanges(ranges, 3, 10), [
      [3, 3],
      [5, 5],
      [10, 10],
    ]);
    assert.deepEqual(clipRanges(ranges, 6, 9), []);
  });

  it('contain a range only if it spans no gap', () => {
    const members = Array.from({ length: 22 }, (_, seq) => seq).filter((seq) => containsRange(ranges, seq));
    assert.equal(members.join(), '1,2,3,5,10,11,12,13,14,15,16,17,18,19,20');
    assert.deepEqual([containsRange(ranges, 10, 20), containsRange(ranges, 3, 5)], [true, false]);
  });
});
