import assert from 'node:assert/strict';
import { hasMessageId, readMessageHeaders } from '../../../src/engine/util/messageHeaders';

describe('hasMessageId', () => {
  it('finds the name only if all of it is within the range', () => {
    const bytes = Buffer.from('x\r\r\nNats-Msg-Id:1');
    const end = bytes.length - 1;
    assert.equal(hasMessageId(bytes, 0, bytes.length), true);
    assert.equal(hasMessageId(bytes, 2, end), true);
    assert.equal(hasMessageId(bytes, 3, end), false);
    assert.equal(hasMessageId(bytes, 2, end - 1), false);
  });

  it('ignores the name in another case, in a longer name and in a value', () => {
    const bytes = Buffer.from('NATS/1.0\r\nnats-msg-id: 1\r\nNats-Msg-Ids: 1\r\nA: Nats-Msg-Id: 1\r\n\r\n');
    assert.equal(hasMessageId(bytes, 0, bytes.length), false);
  });
});

describe('readMessageHeaders', () => {
  it('skips the first line and lines without a name, and reads a last line that has no line break', () => {
    assert.deepEqual(readMessageHeaders(Buffer.from('NATS/1.0 a: b\r\nA: 1 \r\ntext\r\n: 2\r\n\r\nB:x\ny:z')), [
      ['A', '1'],
      ['B', 'x\ny:z'],
    ]);
  });
});
