import { parse, stringify } from 'lossless-json';
import type { JsonValue } from '../../model';
import { JsonWeight } from './jsonWeight';
import { RepeatedNameCheck } from './repeatedName';

/** What may be beyond 2^53, which is 9007199254740992, where a number may begin; thirty days in nanoseconds are not. */
const longInteger = /(?:^|[[:,\s])-?(?:9\d{15}|\d{17})/;

/**
 * JSON that anybody may have written: a file, an archive, what a program printed. Read like {@link parseReplyJson}, and refused
 * where an object has a member twice, also in another case: a server would believe the last of them. So is what would take
 * many times its own size, see {@link JsonWeight}.
 *
 * @param exact names that are fields of their own beside one that differs only in case
 * @throws RepeatedNameError; another SyntaxError with the position, as JSON.parse does
 */
export function parseJson(text: string, exact?: readonly string[]): JsonValue {
  new JsonWeight(text.length).take(text);
  const value = parseReplyJson(text);
  new RepeatedNameCheck(text, exact).run();
  return value;
}

/**
 * JSON that a server wrote, in which an integer keeps its value: below 2^53 it is a number, beyond it a bigint, so that
 * sequences, durations and limits of a server come out as they went in. A number that is not an integer is a number.
 *
 * @throws SyntaxError with the position, as JSON.parse does
 */
export function parseReplyJson(text: string): JsonValue {
  // The native parser is ten times as fast, and right where no integer can be beyond 2^53.
  if (!longInteger.test(text)) return JSON.parse(text) as JsonValue;
  return parse(text, undefined, { parseNumber, onDuplicateKey: ({ newValue }) => newValue }) as JsonValue;
}

function parseNumber(digits: string): number | bigint {
  const value = Number(digits);
  return !/^-?\d+$/.test(digits) || Number.isSafeInteger(value) ? value : BigInt(digits);
}

/** Writes what {@link parseJson} reads; members that are undefined are left out. `indent` is in spaces. */
export function stringifyJson(value: JsonValue | object, indent = 0): string {
  return stringify(value, undefined, indent) ?? 'null';
}
