/** Joins names into a list: `A`, `A and B`, `A, B and C`. */
export function joinNames(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Joins at most `max` names into a list, and counts the others: `A, B and 7 more`. */
export function joinFirstNames(names: readonly string[], max: number): string {
  return joinNames(names.length > max ? [...names.slice(0, max), `${names.length - max} more`] : names);
}
