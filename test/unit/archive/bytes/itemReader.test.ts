import assert from 'node:assert/strict';
import { ItemReader } from '../../../../src/engine/archive/bytes/itemReader';

/** Parses test items: a length byte followed by that many bytes. Items with a length of 200 or more are skipped. */
function parseItems(bytes: Uint8Array, sliceSize: number): { items: string[]; inItem: boolean } {
  const items: string[] = [];
  const reader = new ItemReader((input, start, end) => {
    const size = 1 + input[start]!;
    if (input[start]! >= 200) {
      items.push(`skipped ${size}`);
      return size;
    }
    if (end - start < size) return -size;
    items.push(Buffer.from(input.subarray(start + 1, start + size)).toString());
    return size;
  }, 100);
  for (let at = 0; at < bytes.length; at += sliceSize) reader.write(bytes.subarray(at, at + sliceSize));
  return { items, inItem: reader.hasPartialItem };
}

describe('itemReader', () => {
  const longItem = 'x'.repeat(99);
  const bytes = Buffer.concat([
    Buffer.from('\x03one'),
    Buffer.from('\x00'),
    Uint8Array.of(220, ...Buffer.alloc(220)),
    Buffer.from(`\x63${longItem}`),
    Buffer.from('\x03two'),
  ]);

  it('produces the same items for every slice size', () => {
    for (let sliceSize = 1; sliceSize <= bytes.length; sliceSize++) {
      assert.deepEqual(parseItems(bytes, sliceSize), {
        items: ['one', '', 'skipped 221', longItem, 'two'],
        inItem: false,
      });
    }
  });

  it('reports a partial item if the input ends inside an item', () => {
    const itemBoundaries = [4, 5, 226, 326];
    for (let size = 1; size < bytes.length; size++) {
      assert.equal(parseItems(bytes.subarray(0, size), 3).inItem, !itemBoundaries.includes(size), `${size} bytes`);
    }
  });

  it('rejects an item that exceeds the buffer size limit', () => {
    assert.throws(() => parseItems(Uint8Array.of(100, 1, 2), 3), { code: 'limitExceeded' });
  });
});
