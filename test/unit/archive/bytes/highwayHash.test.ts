import assert from 'node:assert/strict';
import { hash64, hashKeys, RunningHash } from '../../../../src/engine/archive/bytes/highwayHash';
import { hash64 as hashOfPackage } from '../makeArchive';

const bytes = Uint8Array.from({ length: 70_000 }, (_, i) => (i * i + 3 * i) >>> 3);

describe('highwayHash', () => {
  it('matches an independent implementation for a range of input lengths', async () => {
    for (const length of [...Array(100).keys(), 1000, 65_536, 65_537, bytes.length]) {
      const input = bytes.subarray(0, length);
      assert.deepEqual(Buffer.from(hash64(hashKeys.stream('S'), input)), await hashOfPackage('S', input), `${length}`);
    }
  });

  it('computes the same hash for any slice size while other hashes are in progress', async () => {
    const expected = await hashOfPackage('S-1', bytes);
    const runningHashes = [1, 31, 32, 33, 1000, 65_536].map((size) => ({
      size,
      hash: new RunningHash(hashKeys.block('S', 1)),
    }));
    const maxSize = Math.max(...runningHashes.map(({ size }) => size));
    for (let begin = 0; begin < bytes.length; begin += maxSize) {
      const part = bytes.subarray(begin, begin + maxSize);
      for (const { size, hash } of runningHashes) {
        for (let at = 0; at < part.length; at += size) hash.append(part.subarray(at, at + size));
      }
    }
    for (const { size, hash } of runningHashes) assert.deepEqual(Buffer.from(hash.digest()), expected, `${size}`);
  });
});
