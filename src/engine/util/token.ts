/** Characters that would end a token, act as a wildcard, or break the protocol line that contains the token. */
const forbiddenCharacters: readonly [RegExp, string][] = [
  [/\./, 'a dot'],
  [/[*>]/, 'a wildcard'],
  [/[ \t\r\n\f]/, 'whitespace'],
  // A lone surrogate would be sent as a different character.
  [/\p{Cs}/u, 'an unpaired Unicode surrogate'],
];

const anyForbiddenCharacter = new RegExp(forbiddenCharacters.map(([{ source }]) => source).join('|'), 'u');

/**
 * Returns the reason why the text is not a single subject token, as a phrase that completes "because it …". Returns
 * undefined for a valid token.
 */
export function findTokenProblem(token: string): string | undefined {
  if (token === '') return 'is empty';
  if (!anyForbiddenCharacter.test(token)) return undefined;
  const found = forbiddenCharacters.find(([pattern]) => pattern.test(token));
  return found === undefined ? undefined : `contains ${found[1]}`;
}
