import { heldNameProblem } from '../../util/heldName';

/** Patterns that a name in a configuration must not contain, in addition to those that no server has ever allowed. */
const refused: readonly [RegExp, string][] = [
  [/\.\./, 'two consecutive dots'],
  [/\//, 'a slash'],
  [/\\/, 'a backslash'],
  [/\0/, 'a NUL byte'],
];

/**
 * Returns why a stream or consumer name is invalid, as text that follows "because it …". Returns undefined for a valid
 * name.
 */
export function entityNameProblem(name: string): string | undefined {
  const found = refused.find(([pattern]) => pattern.test(name));
  return found === undefined ? heldNameProblem(name) : `contains ${found[1]}`;
}
