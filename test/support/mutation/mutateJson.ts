import type { SeededRandom } from './seededRandom';

/** Values that are valid JSON, or nearly so, and that parsers or validators tend to mishandle. */
const awkwardValues = [
  ...['null', 'true', '[]', '{}', '""', '[null]', '[[]]', '{"__proto__":{"name":1}}', '{"toString":0}'],
  ...['0', '-0', '-1', '1.5', '1e3', '1e400', '-1e-400', '01', '0x10', 'NaN', '18446744073709551616'],
  ...['9007199254740993', '9'.repeat(2000), `0.${'0'.repeat(2000)}1`, `1e${'0'.repeat(2000)}`],
  ...['"7d"', '"../x"', '"/etc"', '"C:\\\\x"', '"a b"', '"\\u0000"', '"\\ud800"', '"__proto__"', '"constructor"'],
  `"${'x'.repeat(5000)}"`,
  '['.repeat(20_000),
  `${'['.repeat(70)}${']'.repeat(70)}`,
  `/*"*/${'['.repeat(20_000)}`,
  `/*${']'.repeat(20_000)}*/${'['.repeat(20_000)}`,
];
const punctuation = ['{', '}', '[', ']', ',', ':', '"', '\\', '//', '/*', '\r\n', '\ufeff', '\0'];

/** Matches a string, a number or a keyword. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|-?\d+|true|false|null/g;

/** Applies one to three random changes to a JSON text. Most of the changes keep it valid JSON. */
export function mutateJson(text: string, random: SeededRandom): Buffer {
  let changed = text;
  for (let count = 1 + random.intBelow(3); count > 0; count--) changed = mutateText(changed, random);
  const bytes = Buffer.from(changed);
  if (random.oneIn(10)) bytes[random.intBelow(bytes.length)] = random.intBelow(256);
  return bytes;
}

function mutateText(text: string, random: SeededRandom): string {
  const tokens = [...text.matchAll(tokenPattern)];
  if (tokens.length === 0) return text;
  const isName = ({ index, 0: token }: RegExpExecArray) => text[index + token.length] === ':';
  const replace = (candidates: RegExpExecArray[], change: (token: string) => string) => {
    const { index, 0: token } = random.pick(candidates.length > 0 ? candidates : tokens);
    return text.slice(0, index) + change(token) + text.slice(index + token.length);
  };
  const names = tokens.filter(isName);
  const values = tokens.filter((token) => !isName(token));
  const replaceValue = () => replace(values, () => random.pick(awkwardValues));
  return random.pick([
    replaceValue,
    replaceValue,
    replaceValue,
    () => replace(values, () => random.pick(tokens)[0]),
    () => replace(names, () => random.pick(tokens)[0]),
    () => replace(names, (name) => name.toUpperCase()),
    () => replace(names, (name) => `${name}: ${random.pick(awkwardValues)}, "moved"`),
    () => replace(tokens, (token) => token + random.pick(punctuation)),
    () => text.slice(0, random.intBelow(text.length)),
  ])();
}
