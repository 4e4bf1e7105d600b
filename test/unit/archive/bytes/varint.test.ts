import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { VarintReader } from '../../../../src/engine/archive/bytes/integers';
import { assertProperty } from '../../../support/properties';
import { uvarint, varint } from '../makeArchive';

describe('varint', () => {
  const number = fc.tuple(fc.bigInt(0n, 2n ** 64n - 1n), fc.bigInt(0n, 63n)).map(([bits, shift]) => bits >> shift);

  it('reads any 64-bit value at an offset, and does not advance if the input ends inside it', () =>
    assertProperty({ value: number }, ({ value }) => {
      const bytes = Uint8Array.from([255, ...uvarint(value), ...varint(BigInt.asIntN(64, -value)), 255]);
      const end = 1 + uvarint(value).length;
      const reader = new VarintReader().setInput(bytes, 1, end - 1);
      assert.deepEqual([reader.read(), reader.position], [false, 1]);
      reader.setInput(bytes, 1, bytes.length);
      assert.deepEqual([reader.read(), reader.bigint, reader.position], [true, value, end]);
      if (value < 2n ** 53n) assert.equal(reader.number, Number(value));
      assert.deepEqual([reader.read(), reader.signed], [true, BigInt.asIntN(64, -value)]);
    }));

  it('rejects a value that exceeds 64 bits', () => {
    const continuationBytes = new Array<number>(9).fill(0xff);
    for (const last of [2, 0x7f, 0x80, 0x81]) {
      const bytes = Uint8Array.from([...continuationBytes, last, 0]);
      assert.throws(() => new VarintReader().setInput(bytes, 0, bytes.length).read(), { code: 'archiveDamaged' });
    }
  });
});
