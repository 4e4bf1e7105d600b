/** Groups items like `Map.groupBy`, but adds them to existing groups. */
export function addToGroups<T, K>(items: Iterable<T>, keyOf: (item: T) => K, groups: Map<K, T[]>): void {
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
}
