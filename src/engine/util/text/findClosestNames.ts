/**
 * Returns the names that the fewest edits turn a word into, in any letter case.
 *
 * @param maxEdits Default: one for a word of up to five characters, and otherwise two.
 */
export function findClosestNames(
  typed: string,
  names: Iterable<string>,
  maxEdits = typed.length < 6 ? 1 : 2,
): string[] {
  const word = typed.toLowerCase();
  const distances = [...names]
    .filter((name) => Math.abs(name.length - word.length) <= maxEdits)
    .map((name) => ({ name, edits: countEdits(word, name.toLowerCase()) }));
  const limit = distances.reduce((fewest, { edits }) => Math.min(fewest, edits), maxEdits);
  return distances.filter(({ edits }) => edits === limit).map(({ name }) => name);
}

/** Counts the insertions, deletions, substitutions and swaps of adjacent characters that turn one word into another. */
function countEdits(from: string, to: string): number {
  const rows: number[][] = [];
  const at = (i: number, j: number) => rows[i]?.[j] ?? Math.max(i, j) + 1;
  for (let i = 0; i < from.length; i++) {
    const row: number[] = [];
    rows.push(row);
    for (let j = 0; j < to.length; j++) {
      const substitution = at(i - 1, j - 1) + (from[i] === to[j] ? 0 : 1);
      const swap = from[i] === to[j - 1] && from[i - 1] === to[j] ? at(i - 2, j - 2) + 1 : Infinity;
      row.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, substitution, swap));
    }
  }
  return at(from.length - 1, to.length - 1);
}
