/** Maps items to partners that have the same key. Each key function pairs what the earlier ones have left over. */
export function pairByKeys<T>(
  items: readonly T[],
  partners: readonly T[],
  keyFunctions: readonly ((item: T) => unknown)[],
): Map<T, T> {
  const pairs = new Map<T, T>();
  const unpaired = new Set(partners);
  for (const keyOf of keyFunctions) {
    const candidates = Map.groupBy(unpaired, keyOf);
    for (const item of items.filter((each) => !pairs.has(each))) {
      const partner = candidates.get(keyOf(item))?.shift();
      if (partner === undefined) continue;
      pairs.set(item, partner);
      unpaired.delete(partner);
    }
  }
  return pairs;
}
