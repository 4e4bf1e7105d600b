import assert from 'node:assert/strict';
import { maxSequenceRanges, SequenceRecorder } from '../../../../src/engine/archive/bytes/sequenceRecorder';
import { decodeStoredSequences, encodeStoredSequences } from '../../../../src/engine/backupSet/read/storedSequences';

function record(sequences: readonly number[], messageCount = sequences.length) {
  const recorder = new SequenceRecorder();
  for (const seq of sequences) recorder.message(0, 0, Math.floor(seq / 2 ** 32), seq >>> 0, seq * 1000);
  return recorder.end(messageCount);
}

describe('SequenceRecorder', () => {
  it('records checkpoints that become denser toward the last message', () => {
    const { ranges, checkpoints = [] } = record(Array.from({ length: 100 }, (_, index) => index + 1)) ?? {};
    assert.deepEqual(ranges, [[1, 100]]);
    assert.deepEqual(
      checkpoints.map(([seq]) => seq),
      [64, 80, 88, 96, 98, 99, 100],
    );
  });

  it('records nothing for sequences that it cannot represent exactly', () => {
    const scattered = Array.from({ length: maxSequenceRanges + 2 }, (_, index) => 2 * index + 1);
    for (const sequences of [[2 ** 53], [2, 1], scattered]) assert.equal(record(sequences), undefined);
  });

  it('records nothing if the archive has another number of messages', () => {
    assert.equal(record([1, 2], 3), undefined);
  });

  it('produces sequences that survive being stored', () => {
    const sequences = record([1, 2, 2 ** 40]) ?? assert.fail();
    assert.deepEqual(decodeStoredSequences(encodeStoredSequences(sequences), 'folder'), sequences);
  });
});

describe('decodeStoredSequences', () => {
  for (const ranges of ['5-1', '1-5,6-7', '1-5,3-9', '1', 'a-b', 7]) {
    it(`rejects the ranges ${JSON.stringify(ranges)}`, () => {
      assert.throws(() => decodeStoredSequences({ ranges, checkpoints: '' }, 'folder'), { code: 'archiveDamaged' });
    });
  }
});
