/** Maximum indentation depth. Each level lengthens every line within it, so deeper levels are not indented further. */
const mostLevels = 16;

/**
 * Maximum number of members to format. Larger JSON is left unchanged, because a page of such messages would take many
 * megabytes.
 */
const mostMembers = 4000;

/** Matches a string, an empty object or array, a punctuation character, or whitespace. */
const parts = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/**
 * Pretty-prints a JSON object or array with one member per line, and returns any other text unchanged. Only whitespace
 * changes: numbers, escapes and members are preserved exactly.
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
