/**
 * Checks whether the text is a valid subject with optional wildcards: no spaces, no empty tokens, and nothing after
 * `>`.
 */
export function isSubjectFilter(text: string): boolean {
  const tokens = text.split('.');
  return !/[ \p{Cc}]/u.test(text) && !tokens.includes('') && !tokens.slice(0, -1).includes('>');
}

/**
 * Returns a function that tests a message subject against `filter`. In the message subject, `*` and `>` are literal
 * tokens.
 */
export function createSubjectMatcher(filter: string): (subject: string) => boolean {
  const filterTokens = filter.split('.');
  const hasFullWildcard = filterTokens.at(-1) === '>';
  return (subject) => {
    const tokens = subject.split('.');
    if (hasFullWildcard ? tokens.length < filterTokens.length : tokens.length !== filterTokens.length) return false;
    return filterTokens.every((token, index) => token === '*' || token === '>' || token === tokens[index]);
  };
}
