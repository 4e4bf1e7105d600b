import assert from 'node:assert/strict';
import { buildOutline, OutlineBuilder } from '../../../src/engine/archive/bytes/outlineBuilder';
import { countMessagesBetween, decodeSample, encodeArchiveSample } from '../../../src/engine/catalog/streamSample';

describe('the outline of a stream', () => {
  const lastSeq = 200_000;
  const patterns: Record<string, (seq: number) => boolean> = {
    'few messages': (seq) => seq % 97 === 1,
    'few gaps': (seq) => seq % 97 !== 0,
    'alternating gaps': (seq) => seq % 2 === 1,
    'gaps of growing length': (seq) => Math.floor(Math.sqrt(seq)) % 3 === 1,
  };

  it('counts exactly from the last gap on', () => {
    for (let lastGap = 100; lastGap < 400; lastGap += 2) {
      const sequences = [...Array(500).keys()].filter((seq) => seq % 2 === 1 || seq > lastGap);
      const halving = new OutlineBuilder();
      halving.addSparseRange(1, 499, (first, last) => sequences.filter((seq) => seq >= first && seq <= last).length);
      for (const outline of [halving.finish(), buildOutline(sequences.map((seq) => [seq, seq]))])
        assert.deepEqual(
          outline.filter(([seq]) => seq === lastGap),
          [[lastGap, lastGap / 2]],
        );
    }
  });

  for (const [name, hasMessage] of Object.entries(patterns))
    it(`is small, and bounds each count within 5% with ${name}`, () => {
      const counts = [0];
      for (let seq = 1; seq <= lastSeq; seq++) counts.push(counts[seq - 1]! + Number(hasMessage(seq)));
      const halving = new OutlineBuilder();
      halving.addSparseRange(1, lastSeq, (first, last) => counts[last]! - counts[first - 1]!);
      const streamed = buildOutline([...counts.keys()].filter(hasMessage).map((seq) => [seq, seq]));
      for (const outline of [halving.finish(), streamed]) {
        assert.ok(outline.length < 300, `${outline.length} points`);
        const messages = counts[lastSeq]!;
        const archive = { messages, lastSeq: BigInt(lastSeq), consumers: [], outline };
        const sample = decodeSample(encodeArchiveSample({}, { messages, first_seq: 1, last_seq: lastSeq }, archive));
        for (let seq = 1; seq <= lastSeq; seq = Math.ceil(seq * 1.07)) {
          const { min, max } = countMessagesBetween(sample, '1', String(seq));
          const count = counts[seq]!;
          assert.ok(min <= count && count <= max && max - min <= count / 20, `${min} to ${max} for ${count}`);
        }
      }
    });
});
