/** Seeded pseudorandom generator. The same seed produces the same choices. */
export class SeededRandom {
  private state: number;

  constructor(seed: number) {
    this.state = seed >>> 0;
  }

  /** Returns an integer from 0 to `bound` - 1. */
  intBelow(bound: number): number {
    // This is the Mulberry32 algorithm.
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.state ^ (this.state >>> 15), this.state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % Math.max(1, bound);
  }

  pick<T>(values: readonly T[]): T {
    const value = values[this.intBelow(values.length)];
    if (value === undefined) throw new Error('there is nothing to pick from');
    return value;
  }

  oneIn(count: number): boolean {
    return this.intBelow(count) === 0;
  }
}
