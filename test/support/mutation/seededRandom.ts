import { uniformInt } from 'pure-rand/distribution/uniformInt';
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus';

/** Seed of the tests that accept another one. Default: 1. */
export const testSeed = Number(process.env['JETSTREAM_TEST_SEED'] ?? 1);

const drawCount = 2 ** 32;

/**
 * Random choices for a scenario whose next step depends on the previous ones. The same seed produces the same choices.
 * If the whole input can be chosen in advance, use `assertProperty`, which shrinks it after a failure.
 */
export class SeededRandom {
  private readonly generator: ReturnType<typeof xorshift128plus>;

  constructor(seed: number) {
    this.generator = xorshift128plus(seed);
    // The first values of neighboring seeds would be similar.
    this.generator.jump();
  }

  /** Returns a number in [0, 1). */
  fraction(): number {
    return uniformInt(this.generator, 0, drawCount - 1) / drawCount;
  }

  /** Returns an integer from 0 to `bound` - 1. */
  intBelow(bound: number): number {
    return Math.floor(this.fraction() * bound);
  }

  /** Returns an integer in the inclusive range. */
  between(min: number, max: number): number {
    return min + this.intBelow(max - min + 1);
  }

  chance(likelihood: number): boolean {
    return this.fraction() < likelihood;
  }

  oneIn(count: number): boolean {
    return this.intBelow(count) === 0;
  }

  /** Returns an element of a nonempty list. */
  pick<T>(values: readonly T[]): T {
    if (values.length === 0) throw new Error('there is nothing to pick from');
    return this.pickFrom(values) as T;
  }

  /** Returns an element, or undefined if the list is empty. */
  pickFrom<T>(values: readonly T[]): T | undefined {
    return values[this.intBelow(values.length)];
  }

  /** Returns the fields with the given likelihood, otherwise an empty object. */
  maybeFields(likelihood: number, fields: () => object): object {
    return this.chance(likelihood) ? fields() : {};
  }

  bytes(length: number): Buffer {
    return Buffer.from(Array.from({ length }, () => this.intBelow(256)));
  }
}
