import type { SeededRandom } from '../support/mutation/seededRandom';

export type Dimensions = Record<string, readonly unknown[]>;
export type Combination<D extends Dimensions> = { [Name in keyof D]: D[Name][number] };

/**
 * Returns few combinations in which each value of a dimension meets each value of every other dimension.
 *
 * @param isPossible Excludes combinations. A pair that only such combinations have is not covered.
 */
export function coverPairs<const D extends Dimensions>(
  dimensions: D,
  random: SeededRandom,
  isPossible: (combination: Combination<D>) => boolean = () => true,
): Combination<D>[] {
  const candidates = listCombinations(dimensions)
    .filter(isPossible)
    .map((combination) => ({ combination, pairs: listPairs(combination) }));
  const uncovered = new Set(candidates.flatMap(({ pairs }) => pairs));
  const chosen: Combination<D>[] = [];
  while (uncovered.size > 0) {
    const gains = candidates.map(({ pairs }) => pairs.filter((pair) => uncovered.has(pair)).length);
    const maxGain = gains.reduce((max, gain) => Math.max(max, gain));
    const { combination, pairs } = random.pick(candidates.filter((_, index) => gains[index] === maxGain));
    chosen.push(combination);
    for (const pair of pairs) uncovered.delete(pair);
  }
  return chosen;
}

function listCombinations<D extends Dimensions>(dimensions: D): Combination<D>[] {
  return Object.entries(dimensions).reduce<object[]>(
    (combinations, [name, values]) =>
      combinations.flatMap((each) => values.map((value) => ({ ...each, [name]: value }))),
    [{}],
  ) as Combination<D>[];
}

function listPairs(combination: object): string[] {
  const values = Object.entries(combination).map((entry) => JSON.stringify(entry));
  return values.flatMap((first, index) => values.slice(index + 1).map((second) => first + second));
}
