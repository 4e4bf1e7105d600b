import * as fc from 'fast-check';
import type { JsonValue } from '../../src/engine/model';
import { testSeed } from './mutation/seededRandom';

/** Runs `check` with random inputs. A failure reports the seed, the smallest failing input and its error. */
export async function assertProperty<T>(
  inputs: { [K in keyof T]: fc.Arbitrary<T[K]> },
  check: (input: T) => unknown,
  numRuns = 500,
): Promise<void> {
  const property = fc.property(fc.record<T>(inputs, { noNullPrototype: true }), async (input) => {
    await check(input);
  });
  await fc.assert(property, { seed: testSeed, numRuns }).catch((error: Error) => {
    throw new Error(`Repeat with JETSTREAM_TEST_SEED=${testSeed}. ${error.message}`, { cause: error.cause });
  });
}

/** Generates texts of a few pieces, so that two of them often collide or overlap. */
export function joinedFrom(pieces: string[], separator = '', minLength = 1): fc.Arbitrary<string> {
  return fc.array(fc.constantFrom(...pieces), { minLength, maxLength: 4 }).map((list) => list.join(separator));
}

/** Generates sizes that are at most 2 away from one of the boundaries. */
export function sizeNear(...boundaries: number[]): fc.Arbitrary<number> {
  return fc.tuple(fc.constantFrom(...boundaries), fc.nat(4)).map(([size, more]) => Math.max(0, size + more - 2));
}

/** Generates subjects with wildcards. A leading zero byte does not change the hash of a token. */
export const subjectFilter = fc
  .tuple(joinedFrom(['a.', '\0a.', 'a*.', '*.'], '', 0), fc.constantFrom('a', '\0a', 'a*', '*', '>'))
  .map((parts) => parts.join(''));

const jsonString = joinedFrom(['a', '"', '\\', ',]}', ' //', '/*', '\n', '🐇', ' 9007199254740993'], '', 0);

/** Generates values as `parseJson` returns them, in which only an integer beyond 2^53 is a bigint. */
export const jsonValue = fc.anything({
  // After it has read a name with a backslash, `JSON.parse` of Node 24 can return it for another name with an escape.
  key: fc.constantFrom('', 'a', '":', ',]}', '🐇', '__proto__', 'constructor', 'toJSON'),
  values: [
    jsonString,
    fc.constantFrom(null, true, -0.25, 1e-7, 2 ** 53 - 1, 2n ** 53n + 1n, -(2n ** 53n) - 1n),
    fc
      .bigInt(-(2n ** 63n), 2n ** 64n - 1n)
      .map((value) => (Number.isSafeInteger(Number(value)) ? Number(value) : value)),
  ],
  maxDepth: 5,
  maxKeys: 3,
}) as fc.Arbitrary<JsonValue>;

/** Splits bytes into pieces of the given positive sizes, which repeat. */
export function splitBytes(bytes: Buffer, sizes: readonly number[]): Buffer[] {
  const pieces: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += pieces.at(-1)!.length)
    pieces.push(bytes.subarray(at, at + sizes[pieces.length % sizes.length]!));
  return pieces;
}
