/** A list that may create an item each time it is read, so that millions of items need no memory. An array is one too. */
export type LazyList<T> = Pick<readonly T[], 'length' | 'at'> & Iterable<T>;

/** A list whose items are computed from their indexes. In JSON, it is an array. */
export class ComputedList<T> implements LazyList<T> {
  constructor(
    readonly length: number,
    readonly at: (index: number) => T,
  ) {}

  *[Symbol.iterator](): Generator<T, void> {
    for (let index = 0; index < this.length; index++) yield this.at(index);
  }

  toJSON(): T[] {
    return [...this];
  }
}

/** Works like `Array.map`, but converts an item only when it is read. */
export function mapLazily<T, R>(list: LazyList<T>, convert: (item: T, index: number) => R): LazyList<R> {
  return new ComputedList(list.length, (index) => convert(list.at(index)!, index));
}

/** Returns the indexes of the items that a function accepts. */
export function selectIndexes<T>(list: LazyList<T>, accepts: (item: T, index: number) => boolean): Uint32Array {
  const indexes = new Uint32Array(list.length);
  let count = 0;
  for (let index = 0; index < list.length; index++) if (accepts(list.at(index)!, index)) indexes[count++] = index;
  return indexes.subarray(0, count);
}

/** Works like `Array.filter`, but keeps only the indexes of the accepted items. */
export function filterLazily<T>(list: LazyList<T>, accepts: (item: T) => boolean): LazyList<T> {
  return mapLazily(selectIndexes(list, accepts), (index) => list.at(index)!);
}

/** Returns the indexes of a list in the order of its items' sequences, and those sequences in the list's order. */
export function sortBySequence<T>(
  list: LazyList<T>,
  sequenceOf: (item: T) => bigint,
): { order: Uint32Array; sequences: BigUint64Array } {
  const sequences = new BigUint64Array(list.length).map((_, index) => sequenceOf(list.at(index)!));
  // Each read of a bigint allocates, so they only break the ties of rounded sequences.
  const ranks = new Float64Array(list.length).map((_, index) => Number(sequences[index]));
  const order = new Uint32Array(list.length).map((_, index) => index);
  return { order: order.sort((a, b) => ranks[a]! - ranks[b]! || Number(sequences[a]! - sequences[b]!)), sequences };
}
