/**
 * Groups items by key, preserving their order. Substitutes for `Map.groupBy`, which requires Node.js 21.
 *
 * @param groups Existing groups to add the items to.
 */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K, groups = new Map<K, T[]>()): Map<K, T[]> {
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}
