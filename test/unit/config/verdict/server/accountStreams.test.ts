import assert from 'node:assert/strict';
import { AccountStreams } from '../../../../../src/engine/config/verdict/server/accountStreams';
import { effectiveSubjects, subjectsOverlap } from '../../../../../src/engine/config/names/subjects';

const tokens = ['a', 'b', '*'];
/** All subjects of up to three of these tokens, plus those of one or two tokens followed by `>`. */
const subjects = tokens.flatMap((one) => [
  one,
  `${one}.>`,
  ...tokens.flatMap((two) => [`${one}.${two}`, `${one}.${two}.>`, ...tokens.map((three) => `${one}.${two}.${three}`)]),
]);

describe('AccountStreams', () => {
  it('finds the same overlaps as subjectsOverlap', () => {
    for (const taken of [...subjects, '>']) {
      const streams = new AccountStreams([{ name: 'OTHER', subjects: [taken] }]);
      for (const subject of [...subjects, '>']) {
        const found = streams.overlapWith({ name: 'S', subjects: [subject] });
        const expected = subjectsOverlap(subject, taken) ? { subject, taken, stream: 'OTHER' } : undefined;
        assert.deepEqual(found, expected, `${subject} and ${taken}`);
      }
    }
  });

  it('reports overlaps only with the current subjects of other streams', () => {
    const streams = new AccountStreams([{ name: 'A', subjects: ['a.>', 'x'] }, { name: 'B' }]);
    assert.equal(streams.overlapWith({ name: 'A', subjects: ['a.b', 'x'] }), undefined);
    assert.equal(streams.overlapWith({ name: 'C', subjects: ['c', 'x'] })?.stream, 'A');
    assert.equal(streams.overlapWith({ name: 'C', subjects: ['B'] })?.stream, 'B');
    streams.set({ name: 'A', subjects: ['y'] });
    assert.equal(streams.overlapWith({ name: 'C', subjects: ['a.b', 'x', 'a.>'] }), undefined);
    assert.deepEqual(effectiveSubjects(streams.find('A') ?? { name: '' }), ['y']);
    assert.equal(streams.size, 2);
  });
});
