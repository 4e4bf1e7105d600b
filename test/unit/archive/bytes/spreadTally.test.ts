import assert from 'node:assert/strict';
import { MessageParts } from '../../../../src/engine/archive/bytes/messageParts';
import { SubjectCounts } from '../../../../src/engine/archive/bytes/subjectCounts';

describe('message distribution statistics', () => {
  it('groups any number of messages into at most 1,024 parts', () => {
    for (const count of [1, 1024, 1025, 50_001]) {
      const parts = new MessageParts();
      for (let seq = 1; seq <= count; seq++) parts.add(0, seq, 100 + (seq % 2), seq * 1e6);
      const summary = parts.parts(parts.countsPerPart());
      assert.ok(summary.length <= 1024 && summary.length >= Math.min(count, 512), `${summary.length} parts`);
      let next = 1;
      for (const [at, { messages, bytes, oldest }] of summary.entries()) {
        assert.equal(oldest, next);
        assert.ok(Math.abs(bytes - 100.5 * messages) <= 0.5);
        next += messages;
        assert.equal(parts.lastSequences()[at], BigInt(next - 1));
      }
      assert.equal(next, count + 1);
    }
  });

  it('reports the oldest timestamp of a part if timestamps are out of order', () => {
    const parts = new MessageParts();
    for (let seq = 1; seq <= 1025; seq++) parts.add(0, seq, 1, seq === 2 ? 0 : 5e6);
    assert.equal(parts.parts(parts.countsPerPart())[0]?.oldest, 0);
  });

  it('counts the messages that exceed a per-subject limit', () => {
    const counts = new SubjectCounts();
    const expectedCounts = new Map<string, number>();
    for (let id = 0; id < 60_000; id++) {
      const subject = `orders.${(id * id) % 20_011}.new`;
      const bytes = Buffer.from(`..${subject}.`);
      counts.add(bytes, 2, bytes.length - 1);
      expectedCounts.set(subject, (expectedCounts.get(subject) ?? 0) + 1);
    }
    for (const limit of [1, 3, 100]) {
      const above = [...expectedCounts.values()].reduce((sum, messages) => sum + Math.max(0, messages - limit), 0);
      assert.equal(counts.countAboveLimit(limit), above);
    }
    assert.equal(counts.isExact, true);
  });

  it('never underestimates the excess messages if the subject table is full', () => {
    const counts = new SubjectCounts(1024);
    for (let id = 0; id < 3000; id++) counts.add(Buffer.from(`s.${id % 1000}`), 0, `s.${id % 1000}`.length);
    assert.equal(counts.isExact, false);
    assert.equal(counts.countAboveLimit(1), 2 * 768 + 3 * 232);
  });
});
