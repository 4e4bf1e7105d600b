/** Each level lengthens all lines within it, so deeper ones are indented no further. */
const mostLevels = 16;

/** JSON with more members stays as it is: a page of it would be many megabytes. */
const mostMembers = 4000;

/** A string, an empty object or list, a sign, or white space. */
const parts = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/**
 * A JSON object or list with a line for each member; any other text as it is. Only white space changes: numbers, escapes and
 * members stay as they were written.
 */
export function spreadJson(text: string): string {
  if (!/^\s*[[{]/.test(text) || !isJson(text)) return text;
  if (text.split(/[,[{]/, mostMembers + 1).length > mostMembers) return text;
  let level = 0;
  const line = () => `\n${'  '.repeat(Math.min(level, mostLevels))}`;
  return text.replace(parts, (part) => {
    if (part === '{' || part === '[') {
      level += 1;
      return part + line();
    }
    if (part === '}' || part === ']') {
      level -= 1;
      return line() + part;
    }
    if (part === ',') return part + line();
    if (part === ':') return ': ';
    return part.startsWith('"') ? part : part.replace(/\s+/, '');
  });
}

function isJson(text: string): boolean {
  try {
    // eslint-disable-next-line no-restricted-syntax -- the value is not used, and repeated names are shown
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
