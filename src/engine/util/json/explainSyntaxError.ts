import { printParseErrorCode, visit } from 'jsonc-parser';

const commentReason = 'comments are not allowed';

const parseErrorReasons: Readonly<Record<string, string>> = {
  InvalidSymbol: 'invalid token',
  InvalidNumberFormat: 'invalid number',
  PropertyNameExpected: 'expected a property name in double quotes',
  ValueExpected: 'a value is missing',
  ColonExpected: 'a colon is missing',
  CommaExpected: 'a comma is missing',
  CloseBraceExpected: 'the closing brace is missing',
  CloseBracketExpected: 'the closing bracket is missing',
  EndOfFileExpected: 'unexpected text after the end of the object',
  InvalidCommentToken: commentReason,
  UnexpectedEndOfString: 'unterminated string',
  UnexpectedEndOfNumber: 'incomplete number',
  InvalidUnicode: 'invalid Unicode escape sequence',
  InvalidEscapeCharacter: 'invalid escape sequence',
  InvalidCharacter: 'control character in a string',
};

/** Causes that the parser reports only as an invalid token, with the text that starts such a token. */
const invalidTokenReasons: readonly [RegExp, string][] = [
  [/^(<{7}|={7}|>{7})/, 'it contains a merge conflict marker'],
  [/^['\u2018\u2019\u201c\u201d\u201e]/, 'strings must be in straight double quotes'],
  [/^```/, 'it contains a Markdown code fence'],
  [/^(NaN|Infinity)/, 'NaN and Infinity are not JSON numbers'],
  [/^#/, commentReason],
  [/^[\p{Z}\p{Cf}]/u, 'it contains an invisible character, such as a no-break space'],
  [/^(true|false|null)\b/i, 'true, false and null must be in lowercase'],
];

/** The cause and 1-based line of a syntax error. */
interface SyntaxErrorExplanation {
  reason: string;
  line: number;
  isComment?: true;
}

/** Explains the first error in a text that is not valid JSON. Never quotes the text, which may contain secrets. */
export function explainSyntaxError(text: string): SyntaxErrorExplanation {
  const { code, offset } = findFirstError(text);
  const lineAt = (position: number) => text.slice(0, position).split(/\r\n?|\n/).length;
  const before = text.slice(0, offset).trimEnd();
  const after = text.slice(offset, offset + 8);
  if (before.endsWith(',') && /^[}\]]/.test(after))
    return { reason: 'a trailing comma is not allowed', line: lineAt(before.length) };
  const tokenReason = code === 'InvalidSymbol' ? invalidTokenReasons.find(([start]) => start.test(after)) : undefined;
  const reason = tokenReason?.[1] ?? parseErrorReasons[code] ?? 'syntax error';
  return { reason, line: lineAt(offset), ...(reason === commentReason && { isComment: true }) };
}

function findFirstError(text: string): { code: string; offset: number } {
  const first = { code: '', offset: 0 };
  const onError = (error: Parameters<typeof printParseErrorCode>[0], offset: number) => {
    Object.assign(first, { code: printParseErrorCode(error), offset });
    throw new Error('Stop at the first error.');
  };
  try {
    visit(text, { onError }, { disallowComments: true });
  } catch {
    // The parser is recursive, so deep nesting also ends it. The error then has no known cause.
  }
  return first;
}
