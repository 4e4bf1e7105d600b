import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { SequenceRange } from '../../../src/engine/model';
import * as ranges from '../../../src/engine/util/sequenceRanges';
import { assertProperty } from '../../support/properties';

const sequences = fc.subarray([...Array(12).keys()]);

function toRanges(list: number[]): SequenceRange[] {
  const built: SequenceRange[] = [];
  for (const seq of list) ranges.appendRange(built, seq);
  return built;
}

describe('sequence ranges', () => {
  it('behave like lists of their sequences', () =>
    assertProperty({ a: sequences, b: sequences, from: fc.nat(12), to: fc.nat(12) }, ({ a, b, from, to }) => {
      const common = b.filter((seq) => a.includes(seq));
      assert.equal(toRanges(a).length, a.filter((seq) => !a.includes(seq - 1)).length);
      assert.equal(ranges.countSequences(toRanges(a)), a.length);
      assert.equal(ranges.countCommonSequences(toRanges(a), toRanges(b)), common.length);
      assert.equal(ranges.containsAllRanges(toRanges(a), toRanges(b)), common.length === b.length);
      assert.deepEqual(ranges.clipRanges(toRanges(a), from, to), toRanges(a.filter((seq) => from <= seq && seq <= to)));
    }));
});
