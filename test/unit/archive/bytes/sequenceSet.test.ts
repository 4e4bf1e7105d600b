import assert from 'node:assert/strict';
import { SequenceSet } from '../../../../src/engine/archive/bytes/sequenceSet';
import { SeededRandom, testSeed } from '../../../support/mutation/seededRandom';

/** Pairs the set under test with a built-in Set as the reference. */
class CheckedSequenceSet {
  readonly set = new SequenceSet();
  readonly reference = new Set<bigint>();

  add(seq: bigint): void {
    assert.equal(this.set.add(high(seq), low(seq)), !this.reference.has(seq));
    this.reference.add(seq);
    assert.equal(this.set.size, this.reference.size);
  }

  check(candidates: Iterable<bigint>): void {
    for (const seq of candidates) assert.equal(this.set.has(high(seq), low(seq)), this.reference.has(seq), `${seq}`);
    const sorted = [...this.reference].sort((a, b) => (a < b ? -1 : 1));
    assert.equal(this.set.first(), sorted[0]);
    assert.equal(this.set.size, this.reference.size);
  }
}

const high = (seq: bigint) => Number(seq >> 32n);
const low = (seq: bigint) => Number(seq & 0xffffffffn);

describe('sequenceSet', () => {
  it('behaves like a built-in Set for sparse and dense members in random order', () => {
    for (const [count, bound, base] of [
      [3000, 200_000, 0n],
      [9000, 10_000, (1n << 32n) - 5000n],
      [200, 4_000_000_000, (1n << 61n) + 7n],
    ] as const) {
      const pair = new CheckedSequenceSet();
      const random = new SeededRandom(testSeed);
      const sequences = Array.from({ length: count + 500 }, () => base + BigInt(random.intBelow(bound)));
      for (const seq of sequences.slice(0, count)) pair.add(seq);
      pair.check(sequences.flatMap((seq) => [seq, seq + 1n]));
    }
  });

  it('stores a long run of consecutive sequences', () => {
    const pair = new CheckedSequenceSet();
    for (let seq = 1n; seq <= 140_000n; seq++) pair.add(seq);
    pair.check([0n, 1n, 65535n, 65536n, 140_000n, 140_001n]);
  });

  it('does not mistake an unused slot for sequence 0', () => {
    const set = new SequenceSet();
    assert.equal(set.has(0, 0), false);
    assert.equal(set.first(), undefined);
    set.add(0, 5);
    assert.equal(set.has(0, 0), false);
    assert.equal(set.has(0, 9), false);
  });

  it('counts the members in a range', () => {
    for (const step of [1n, 3n, 40n]) {
      const pair = new CheckedSequenceSet();
      for (let seq = 10n; seq < 200_000n; seq += step) pair.add(seq);
      for (const [from, to] of [
        [0n, 9n],
        [10n, 10n],
        [31n, 32n],
        [63n, 65_535n],
        [65_536n, 131_071n],
        [100n, 199_999n],
        [65_535n, 65_536n],
        [300_000n, 400_000n],
      ] as const) {
        const expected = [...pair.reference].filter((seq) => seq >= from && seq <= to).length;
        assert.equal(pair.set.countRange(from, to), expected, `${from} to ${to} by ${step}`);
      }
    }
  });

  it('counts the members in a range that is much wider than the set', () => {
    const set = new SequenceSet();
    for (const [high, low] of [
      [0, 7],
      [1, 0],
      [0x2000_0000, 5],
    ] as const)
      set.add(high, low);
    assert.equal(set.countRange(7n, 2n ** 63n), 3);
    assert.equal(set.countRange(8n, 2n ** 61n + 4n), 1);
  });

  it('fails with limitExceeded if members of medium density exceed its memory limit', () => {
    const set = new SequenceSet(100_000);
    const fill = () => {
      for (let low = 0; low < 20 * 65_536; low += 17) set.add(0, low);
    };
    assert.throws(fill, { code: 'limitExceeded' });
    assert.ok(set.size > 30_000, 'the limit must allow two bytes per member');
  });

  it('counts and removes the members that it shares with another set', () => {
    for (const step of [2n, 7n]) {
      const ours = new CheckedSequenceSet();
      for (let seq = 1n; seq <= 100_000n; seq++) ours.add(seq);
      const theirs = new CheckedSequenceSet();
      for (let seq = 50_000n; seq <= 150_000n; seq += step) theirs.add(seq);
      const common = [...theirs.reference].filter((seq) => ours.reference.has(seq));
      assert.equal(ours.set.countCommon(theirs.set), common.length);
      assert.equal(ours.set.deleteAll(theirs.set), common.length);
      assert.equal(ours.set.deleteAll(theirs.set), 0);
      for (const seq of common) ours.reference.delete(seq);
      ours.check([1n, 49_999n, 50_000n, 50_001n, 99_999n, 100_000n]);
    }
  });
});
