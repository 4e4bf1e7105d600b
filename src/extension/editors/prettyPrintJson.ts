/** Maximum indentation depth. Each level lengthens every line within it, so deeper levels are not indented further. */
const maxIndentLevels = 16;

/**
 * Maximum number of members to format. Larger JSON is left unchanged, because a page of such messages would take many
 * megabytes.
 */
const maxMembers = 4000;

/** Matches a string, an empty object or array, a punctuation character, or whitespace. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/**
 * Pretty-prints a JSON object or array with one member per line, and returns any other text unchanged. Only whitespace
 * changes: numbers, escapes and members are preserved exactly.
 */
export function prettyPrintJson(text: string): string {
  if (!/^\s*[[{]/.test(text) || !isJson(text)) return text;
  if (text.split(/[,[{]/, maxMembers + 1).length > maxMembers) return text;
  let level = 0;
  const indentedLineBreak = () => `\n${'  '.repeat(Math.min(level, maxIndentLevels))}`;
  return text.replace(tokenPattern, (token) => {
    if (token === '{' || token === '[') {
      level += 1;
      return token + indentedLineBreak();
    }
    if (token === '}' || token === ']') {
      level -= 1;
      return indentedLineBreak() + token;
    }
    if (token === ',') return token + indentedLineBreak();
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replace(/\s+/, '');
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
