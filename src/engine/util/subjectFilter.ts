/** Whether a text is a subject, perhaps with wildcards: no spaces, no empty token, and nothing after `>`. */
export function isSubjectFilter(text: string): boolean {
  const tokens = text.split('.');
  return !/[ \p{Cc}]/u.test(text) && !tokens.includes('') && !tokens.slice(0, -1).includes('>');
}

/** Tells whether a filter takes the subject of a message, in which `*` and `>` are tokens like any other. */
export function subjectMatcher(filter: string): (subject: string) => boolean {
  const wanted = filter.split('.');
  const isOpen = wanted.at(-1) === '>';
  return (subject) => {
    const tokens = subject.split('.');
    if (isOpen ? tokens.length < wanted.length : tokens.length !== wanted.length) return false;
    return wanted.every((token, place) => token === '*' || token === '>' || token === tokens[place]);
  };
}
