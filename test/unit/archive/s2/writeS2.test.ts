import assert from 'node:assert/strict';
import { S2Decoder } from '../../../../src/engine/archive/s2/s2Stream';
import { encodeSmallestS2Chunk, s2Header } from '../../../../src/engine/archive/s2/writeS2';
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

function createNoise(random: SeededRandom, size: number): Buffer {
  return Buffer.from(Uint8Array.from({ length: size }, () => random.between(0, 255)));
}

describe('encodeSmallestS2Chunk', () => {
  it('preserves literals and matches at every boundary between their encodings', () => {
    const random = new SeededRandom(1);
    const noise = createNoise(random, 70_000);
    const around = (...sizes: number[]) => sizes.flatMap((size) => [size - 1, size, size + 1]);
    for (const offset of around(2, 60, 256, 2048, 65_536)) {
      for (const length of around(6, 12, 64, 57 + 264, 57 + 65_796)) {
        const repeated = Buffer.alloc(offset + length, noise.subarray(0, offset));
        assertRoundTrip(Buffer.concat([repeated, noise.subarray(-20), Buffer.alloc(100)]), `${length} at ${offset}`);
      }
    }
  });

  it('preserves random mixtures of new and repeated bytes', () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const random = new SeededRandom(seed);
      const plain = createNoise(random, random.between(0, seed * seed));
      for (let at = random.between(1, 50); at < plain.length; at += random.between(0, seed)) {
        const from = random.between(0, at - 1);
        at += plain.copy(plain, at, from, from + random.between(1, 100));
      }
      assertRoundTrip(plain, `seed ${seed}`);
    }
  });

  it('compresses similar messages to less than a quarter, and a run to a few bytes', () => {
    const orders = Array.from({ length: 10_000 }, (_, id) => `orders.new{"id":${id},"state":"open","currency":"EUR"}`);
    const plain = Buffer.from(orders.join(''));
    assert.ok(assertRoundTrip(plain, 'orders') < plain.length / 4);
    assert.ok(assertRoundTrip(Buffer.alloc(4 * 1024 * 1024), 'zeros') < 30);
  });
});
