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
export function subjectMatcher(filter: string): (subject: string) => boolean {
  const wanted = filter.split('.');
  const isOpen = wanted.at(-1) === '>';
  return (subject) => {
    const tokens = subject.split('.');
    if (isOpen ? tokens.length < wanted.length : tokens.length !== wanted.length) return false;
    return wanted.every((token, place) => token === '*' || token === '>' || token === tokens[place]);
  };
}
