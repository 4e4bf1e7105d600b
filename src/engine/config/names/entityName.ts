import { findExistingNameProblem } from '../../util/existingName';

/**
 * Patterns that a stream or consumer name in a configuration must not contain, each with its description. They apply in
 * addition to the checks in `findExistingNameProblem`.
 */
const forbiddenPatterns: readonly [RegExp, string][] = [
  [/\.\./, 'two consecutive dots'],
  [/\//, 'a slash'],
  [/\\/, 'a backslash'],
  [/\0/, 'a NUL byte'],
];

/**
 * Returns why a stream or consumer name is invalid, as text that follows "because it …". Returns undefined for a valid
 * name.
 */
export function findEntityNameProblem(name: string): string | undefined {
  const found = forbiddenPatterns.find(([pattern]) => pattern.test(name));
  return found === undefined ? findExistingNameProblem(name) : `contains ${found[1]}`;
}
