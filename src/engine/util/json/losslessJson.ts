import { parse, stringify } from 'lossless-json';
import type { JsonValue } from '../../model';
import { JsonComplexityGuard, maxNumberDigits } from './jsonComplexityGuard';
import { RepeatedNameCheck } from './repeatedName';

/**
 * Pattern for an integer that may exceed 2^53 (9007199254740992). It does not match common durations, such as 30 days
 * in nanoseconds.
 */
const longIntegerPattern = /(?:^|[[:,\s])-?(?:9\d{15}|\d{17})/;

/**
 * Parses untrusted JSON, such as a file, an archive entry or a program's output. Works like {@link parseReplyJson}, but
 * rejects duplicate property names, including names that differ only in case, because a server would use the last one.
 * Also rejects input that would use excessive memory; see {@link JsonComplexityGuard}.
 *
 * @param caseSensitiveKeys Property names that are distinct from a name that differs only in case.
 * @throws RepeatedNameError, or another SyntaxError that includes the position, as JSON.parse does.
 */
export function parseJson(text: string, caseSensitiveKeys?: readonly string[]): JsonValue {
  new JsonComplexityGuard(text.length).scan(text);
  const value = parseReplyJson(text);
  new RepeatedNameCheck(text, caseSensitiveKeys).run();
  return value;
}

/** Works like {@link parseJson}, but returns undefined for a text that it rejects. */
export function tryParseJson(text: string): JsonValue | undefined {
  try {
    return parseJson(text);
  } catch {
    return undefined;
  }
}

/**
 * Parses JSON from a server without losing integer precision, so that sequences, durations and limits round-trip
 * exactly. Integers below 2^53 become numbers, and larger ones become bigints. Non-integers always become numbers.
 *
 * @throws SyntaxError that includes the position, as JSON.parse does.
 */
export function parseReplyJson(text: string): JsonValue {
  return (
    parseReplyNatively(text) ??
    (parse(text, undefined, { parseNumber, onDuplicateKey: ({ newValue }) => newValue }) as JsonValue)
  );
}

/** Uses the native parser, which is ten times as fast. Returns undefined if an integer may exceed 2^53. */
export function parseReplyNatively(text: string): JsonValue | undefined {
  return longIntegerPattern.test(text) ? undefined : (JSON.parse(text) as JsonValue);
}

function parseNumber(digits: string): number | bigint {
  const value = Number(digits);
  const isLargeInteger = digits.length <= maxNumberDigits + 1 && /^-?\d+$/.test(digits) && !Number.isSafeInteger(value);
  return isLargeInteger ? BigInt(digits) : value;
}

/**
 * Serializes a value so that {@link parseJson} can read it back. Omits undefined properties. `indent` is a number of
 * spaces.
 */
export function stringifyJson(value: JsonValue | object, indent = 0): string {
  // The native serializer is several times as fast.
  return (
    (containsBigint(value) ? stringify(value, undefined, indent) : JSON.stringify(value, undefined, indent)) ?? 'null'
  );
}

function containsBigint(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  return Object.values(value).some(containsBigint);
}
