import assert from 'node:assert/strict';
import { parseMessagePosition } from '../../../src/extension/commands/messages/parseMessagePosition';

describe('parsing a message position', () => {
  it('accepts a sequence or a time, which is local unless it has an offset', () => {
    assert.deepEqual(parseMessagePosition('2026'), { from: 2026n });
    assert.deepEqual(parseMessagePosition('2026-12-23'), { since: new Date(2026, 11, 23).toISOString() });
    assert.deepEqual(parseMessagePosition('2026-12-23 10:05'), { since: new Date(2026, 11, 23, 10, 5).toISOString() });
    assert.deepEqual(parseMessagePosition('2026-12-23 10:05+01:00'), { since: '2026-12-23T10:05:00+01:00' });
  });

  it('rejects invalid or ambiguous input', () => {
    for (const text of ['', 'order 12', '1,200', '-5', '2026-02-30', '2026-12-23 10:00+99:99', String(2n ** 64n)]) {
      assert.equal(parseMessagePosition(text), undefined, text);
    }
  });
});
