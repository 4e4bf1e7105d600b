import { findNodeAtLocation, type JSONPath, type Node, type ParseError } from 'jsonc-parser';
import type { JsonObject, JsonValue } from '../../model';
import { parseJsonTree } from '../../util/json/jsonc';
import { parseJson } from '../../util/json/losslessJson';
import { RepeatedNameError } from '../../util/json/repeatedName';
import { ConfigurationError, createListError } from './configurationError';
import { explainSyntaxError } from '../../util/json/explainSyntaxError';
import { isObject } from '../../util/isObject';

/** A parsed JSON object with the source positions of its properties. */
export interface ParsedJsonText {
  value: JsonObject;
  /** Returns the 1-based line number of the value at a path, or undefined if the path does not exist. */
  lineOf: (path: JSONPath) => number | undefined;
}

/** Maximum nesting depth. No configuration is this deep, and the recursive parser could overflow the stack. */
const maxDepth = 64;

/** Maximum number of characters in a number. Converting a much longer one would block the thread. */
const maxNumberLength = 400;

/**
 * Parses JSON as strictly as the server does. Also rejects duplicate properties (compared case-insensitively) and
 * numbers that exceed 64 bits.
 *
 * @param file Absolute path, used in error messages.
 * @throws ConfigurationError `notABackup`, `limitExceeded`
 */
export function parseJsonText(text: string, file: string): ParsedJsonText {
  if (text.trim() === '') throw new ConfigurationError('notABackup', file, 'is empty. Fill it in, or delete it.');
  const lineAt = (offset: number) => lineAtOffset(text, offset);
  const nulOffset = text.indexOf('\0');
  if (nulOffset >= 0) {
    throw new ConfigurationError(
      'notABackup',
      file,
      'contains a NUL byte, so it is not a text file. Delete it and export again.',
      lineAt(nulOffset),
    );
  }
  checkDepth(text, file, lineAt);
  const errors: ParseError[] = [];
  const root = parseJsonTree(text, errors, { disallowComments: true, allowTrailingComma: false });
  if (errors.length > 0 || root === undefined) {
    const { reason, line, isComment } = explainSyntaxError(text);
    // An export never overwrites a file that it cannot read.
    const remedy = isComment
      ? 'Write the comment as a field, such as "//": "text".'
      : 'Fix it, or delete it and export again.';
    const problem = `is not valid JSON: ${reason}. ${remedy}`;
    throw new ConfigurationError('notABackup', file, problem, line);
  }
  checkNumbers(root, text, file, lineAt);
  const value = parseRejectingDuplicates(text, file);
  if (Array.isArray(value)) throw createListError(file, 'does not contain a JSON object, but a list', 1);
  if (!isObject(value)) {
    throw new ConfigurationError(
      'notABackup',
      file,
      'is not a configuration because it does not contain a JSON object.',
      1,
    );
  }
  return {
    value,
    lineOf: (path) => {
      const node = findNodeAtLocation(root, path);
      return node === undefined ? undefined : lineAt(node.offset);
    },
  };
}

/** Returns the 1-based line number of an offset. */
export function lineAtOffset(text: string, offset: number): number {
  return text.slice(0, offset).split(/\r\n?|\n/).length;
}

function checkDepth(text: string, file: string, lineAt: (offset: number) => number): void {
  let depth = 0;
  let isInString = false;
  for (let position = 0; position < text.length; position++) {
    const character = text[position];
    if (character === '"') isInString = !isInString;
    else if (isInString && character === '\\') position += 1;
    else if (!isInString && (character === '{' || character === '[')) depth += 1;
    else if (!isInString && (character === '}' || character === ']')) depth -= 1;
    if (depth <= maxDepth) continue;
    const problem = `is not a configuration because it is nested more than ${maxDepth} levels deep.`;
    throw new ConfigurationError('notABackup', file, problem, lineAt(position));
  }
}

function parseRejectingDuplicates(text: string, file: string): JsonValue {
  try {
    return parseJson(text);
  } catch (error) {
    if (!(error instanceof RepeatedNameError)) throw error;
    const problem = `has ${error.what}. Remove the duplicate.`;
    throw new ConfigurationError('notABackup', file, problem, error.line);
  }
}

function checkNumbers(node: Node, text: string, file: string, lineAt: (offset: number) => number): void {
  if (node.type === 'number') checkNumber(node, text, file, lineAt);
  for (const child of node.children ?? []) checkNumbers(child, text, file, lineAt);
}

/** Checks that a number fits the server's signed or unsigned 64-bit integers. */
function checkNumber(node: Node, text: string, file: string, lineAt: (offset: number) => number): void {
  const digits = text.slice(node.offset, node.offset + node.length);
  const isInRange =
    digits.length <= maxNumberLength &&
    (/^-?\d+$/.test(digits)
      ? BigInt(digits) >= -(2n ** 63n) && BigInt(digits) < 2n ** 64n
      : Math.abs(Number(digits)) < 2 ** 63);
  if (isInRange) return;
  const truncatedDigits = digits.length > 40 ? `${digits.slice(0, 40)}…` : digits;
  const problem = `contains the number ${truncatedDigits}, which is outside the server's 64-bit range. Correct it.`;
  throw new ConfigurationError('limitExceeded', file, problem, lineAt(node.offset));
}
