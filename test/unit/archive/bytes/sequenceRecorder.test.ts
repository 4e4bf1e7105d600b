import assert from 'node:assert/strict';
import { maxSequenceRanges, SequenceRecorder } from '../../../../src/engine/archive/bytes/sequenceRecorder';
import { SequenceSet } from '../../../../src/engine/archive/bytes/sequenceSet';
import { decodeStoredSequences, encodeStoredSequences } from '../../../../src/engine/backupSet/read/storedSequences';

function record(sequences: readonly number[], messageCount = sequences.length) {
  const recorder = new SequenceRecorder();
  for (const seq of sequences) recorder.message(0, 0, Math.floor(seq / 2 ** 32), seq >>> 0, seq * 1000);
  return recorder.end(messageCount);
}

describe('SequenceRecorder', () => {
  it('records checkpoints that are evenly spaced, and denser toward the last message', () => {
    const { ranges, checkpoints = [] } = record(Array.from({ length: 100 }, (_, index) => index + 1)) ?? {};
    assert.deepEqual(ranges, [[1, 100]]);
    assert.deepEqual(
      checkpoints.map(([seq]) => seq),
      [2, 9, 16, 23, 30, 37, 44, 51, 58, 64, 65, 72, 79, 80, 86, 88, 93, 96, 98, 99, 100],
    );
  });

  it('records a checkpoint near the last live message before many removed records', () => {
    const recorder = new SequenceRecorder();
    const live = new SequenceSet();
    for (let seq = 1; seq <= 32_000; seq++) {
      recorder.message(0, 0, 0, seq, seq * 1000);
      if (seq <= 2000 || seq === 32_000) live.add(0, seq);
    }
    recorder.kept({ sequences: live });
    const sequences = recorder.end(2001)?.checkpoints.map(([seq]) => seq);
    assert.deepEqual(sequences?.slice(-2), [1985, 32_000]);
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
