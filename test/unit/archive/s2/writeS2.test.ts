import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { S2Decoder } from '../../../../src/engine/archive/s2/s2Stream';
import { encodeSmallestS2Chunk, s2Header } from '../../../../src/engine/archive/s2/writeS2';
import { assertProperty } from '../../../support/properties';
import { SeededRandom } from '../../../support/mutation/seededRandom';

/** Compresses bytes, asserts that they decode unchanged, and returns the size of the chunk. */
function assertRoundTrip(plain: Buffer, label: string): number {
  const chunk = encodeSmallestS2Chunk(plain);
  const decoded: Buffer[] = [];
  new S2Decoder((bytes) => decoded.push(Buffer.from(bytes))).write(Buffer.concat([s2Header, chunk]));
  assert.ok(Buffer.concat(decoded).equals(plain), label);
  assert.ok(chunk.length <= plain.length + 8, label);
  return chunk.length;
}

describe('encodeSmallestS2Chunk', () => {
  const noise = new SeededRandom(1).bytes(70_000);

  it('preserves literals and matches at every boundary between their encodings', () => {
    const around = (...sizes: number[]) => sizes.flatMap((size) => [size - 1, size, size + 1]);
    for (const offset of around(2, 60, 256, 2048, 65_536)) {
      for (const length of around(6, 12, 64, 57 + 264, 57 + 65_796)) {
        const repeated = Buffer.alloc(offset + length, noise.subarray(0, offset));
        assertRoundTrip(Buffer.concat([repeated, noise.subarray(-20), Buffer.alloc(100)]), `${length} at ${offset}`);
      }
    }
  });

  const slices = fc.array(fc.tuple(fc.nat(40_000), fc.nat(400)), { maxLength: 200, size: 'max' });
  it('preserves mixtures of new and repeated bytes', () =>
    assertProperty(
      { slices },
      ({ slices }) =>
        assertRoundTrip(Buffer.concat(slices.map(([at, length]) => noise.subarray(at, at + length))), 'a mixture'),
      100,
    ));

  it('compresses similar messages to less than a quarter, and a run to a few bytes', () => {
    const orders = Array.from({ length: 10_000 }, (_, id) => `orders.new{"id":${id},"state":"open","currency":"EUR"}`);
    const plain = Buffer.from(orders.join(''));
    assert.ok(assertRoundTrip(plain, 'orders') < plain.length / 4);
    assert.ok(assertRoundTrip(Buffer.alloc(4 * 1024 * 1024), 'zeros') < 30);
  });
});
