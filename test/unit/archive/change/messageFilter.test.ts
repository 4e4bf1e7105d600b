import assert from 'node:assert/strict';
import { createMessageFilter } from '../../../../src/engine/archive/messages/messageFilter';
import { MessageRecord, type MessageFields } from '../../../../src/engine/archive/messages/messageSource';
import { createSubjectMatcher } from '../../../../src/engine/util/subjectFilter';

function createMessage(fields: Partial<MessageFields>): MessageRecord {
  // The headers resemble more tokens, to expose a comparison that runs past the end of the subject.
  const parts = { subject: Buffer.from('a'), headers: Buffer.from('b.a'), body: Buffer.alloc(0) };
  return MessageRecord.from({ seq: 1n, nanoseconds: 0n, ...parts, ...fields });
}

describe('createMessageFilter', () => {
  it('matches subjects exactly as the matcher for text does', () => {
    const extend = (subjects: string[]) =>
      subjects.flatMap((start) => ['a', 'ab', 'ä', '*'].map((end) => `${start}.${end}`));
    const single = ['a', 'ab', 'ä', '*'];
    const all = [...single, ...extend(single), ...extend(extend(single))];
    for (const filter of ['>', ...all, ...all.map((start) => `${start}.>`)]) {
      const isKept = createMessageFilter({ subjects: [filter] });
      const subjects = [...all, '', 'a.', 'a..a', 'a.>'];
      assert.deepEqual(
        subjects.filter((subject) => isKept(createMessage({ subject: Buffer.from(subject) }))),
        subjects.filter(createSubjectMatcher(filter)),
        filter,
      );
    }
  });

  it('does not confuse a byte that is not UTF-8 with the replacement character', () => {
    const message = createMessage({ subject: Buffer.from('a.\xff', 'latin1') });
    assert.equal(createMessageFilter({ subjects: ['a.\uFFFD'] })(message), false);
    assert.equal(createMessageFilter({ subjects: ['b', 'a.*'] })(message), true);
  });

  it('includes the last sequence, also beyond 2^53', () => {
    const seq = 2n ** 60n;
    const isKept = createMessageFilter({ until: { seq } });
    assert.deepEqual(
      [seq - 1n, seq, seq + 1n].map((each) => isKept(createMessage({ seq: each }))),
      [true, true, false],
    );
    assert.equal(createMessageFilter({ until: { seq: 2n ** 64n } })(createMessage({ seq })), true);
  });

  it('compares times to the nanosecond, also outside the range of timestamps', () => {
    const nanoseconds = 1_700_000_000_000_000_001n;
    const keeps = (time: string) => createMessageFilter({ until: { time } })(createMessage({ nanoseconds }));
    const kept = ['2023-11-14T22:13:20.000000001Z', '2023-11-14T23:13:20.000000001+01:00', '9999-01-01T00:00:00Z'];
    const dropped = ['2023-11-14T22:13:20Z', '1969-01-01T00:00:00Z', '0100-01-01T00:00:00Z'];
    assert.deepEqual([...kept, ...dropped].filter(keeps), kept);
  });
});
