import { setImmediate } from 'node:timers/promises';
import type { JsonObject, JsonValue } from '../../model';
import { backslash, closeList, closeObject, comma, openList, openObject, quote } from './jsonCharacters';
import { JsonComplexityGuard, type JsonLimits } from './jsonComplexityGuard';
import { parseReplyJson, parseReplyNatively, stringifyJson } from './losslessJson';
import { foldName, RepeatedNameCheck, RepeatedNameError } from './repeatedName';

/**
 * Number of bytes parsed between yields to the event loop. Parsing this much takes a few milliseconds, even if integers
 * above 2^53 require the slow parser.
 */
const sliceBytes = 64 * 1024;
/** Number of bytes that the native parser reads in that time. A typical page of a listing is smaller. */
const nativeSliceBytes = 8 * sliceBytes;
/** Number of bytes scanned for value boundaries before yielding to the event loop. */
const scanBytes = 256 * 1024;
/** Maximum nesting depth at which arrays and objects are split. Deeper values in backup files are small. */
const maxDepth = 4;
/** Number of array elements serialized in one step. */
const sliceElements = 200;

const tab = 0x09;
const newline = 0x0a;
const carriageReturn = 0x0d;
const space = 0x20;
const colon = 0x3a;

/**
 * Parses UTF-8 JSON like `parseJson`, but yields to the event loop every few milliseconds. A large array or object is
 * split between its elements, and each piece is parsed separately.
 *
 * @throws JsonLimitError, or another SyntaxError. For a large text, positions in the message are relative to the piece
 * offset that the message states.
 */
export async function parseJsonInSlices(bytes: Buffer, limits?: JsonLimits): Promise<JsonValue> {
  const complexityGuard = new JsonComplexityGuard(bytes.length, limits);
  for (let at = 0; at < bytes.length; at += scanBytes) {
    complexityGuard.scanBytes(bytes.subarray(at, at + scanBytes));
    await setImmediate();
  }
  return await parseSpan(bytes, 0, bytes.length, 1, '');
}

/**
 * Parses a server reply like `parseReplyJson`, but yields to the event loop. Does not check for duplicate property
 * names.
 */
export async function parseReplyInSlices(bytes: Buffer): Promise<JsonValue> {
  const reply = bytes.length <= nativeSliceBytes ? parseReplyNatively(bytes.toString()) : undefined;
  return reply ?? (await parseSpan(bytes, 0, bytes.length, 1, undefined));
}

/**
 * Name of the property that holds a value, as {@link RepeatedNameCheck} expects it. Undefined if names are not checked.
 */
type ParentPropertyName = string | undefined;

async function parseSpan(
  bytes: Buffer,
  start: number,
  end: number,
  depth: number,
  member: ParentPropertyName,
): Promise<JsonValue> {
  const open = skipSpace(bytes, start, end);
  const close = findLastNonSpace(bytes, open, end);
  const shouldSplit = end - start > sliceBytes && depth <= maxDepth;
  const isList = bytes[open] === openList && bytes[close] === closeList;
  const isObject = bytes[open] === openObject && bytes[close] === closeObject;
  if (!shouldSplit || open >= close || !(isList || isObject))
    return parseText(bytes.toString('utf8', start, end), start, member);
  if (isList) return (await parseArrayElements(bytes, open + 1, close, depth, childPropertyName(member, ''))).flat(1);
  const members = await parseObjectMembers(bytes, open + 1, close, depth, member);
  if (member !== undefined) checkDuplicateNames(members, member);
  // Unlike assignment, this creates an own property for "__proto__", as JSON.parse does.
  return Object.fromEntries(members.flatMap((partialObject) => Object.entries(partialObject)));
}

/** Parses the elements of an array, and returns one array per piece. */
async function parseArrayElements(
  bytes: Buffer,
  start: number,
  end: number,
  depth: number,
  member: ParentPropertyName,
): Promise<JsonValue[][]> {
  const lists: JsonValue[][] = [];
  for await (const { from, to } of pieces(bytes, start, end)) {
    if (to - from > sliceBytes) lists.push([await parseSpan(bytes, from, to, depth + 1, member)]);
    else lists.push(parseText(`[${bytes.toString('utf8', from, to)}]`, from, member) as JsonValue[]);
  }
  return lists;
}

/** Parses the properties of an object, and returns one object per piece. */
async function parseObjectMembers(
  bytes: Buffer,
  start: number,
  end: number,
  depth: number,
  member: ParentPropertyName,
): Promise<JsonObject[]> {
  const objects: JsonObject[] = [];
  for await (const { from, to } of pieces(bytes, start, end)) {
    const nameEnd = to - from > sliceBytes ? findOffsetAfterColon(bytes, from, to) : undefined;
    if (nameEnd === undefined) {
      objects.push(parseText(`{${bytes.toString('utf8', from, to)}}`, from, member) as JsonObject);
      continue;
    }
    // Parse the name with a placeholder value.
    const [name = ''] = Object.keys(
      parseText(`{${bytes.toString('utf8', from, nameEnd)}0}`, from, member) as JsonObject,
    );
    const value = await parseSpan(bytes, nameEnd, to, depth + 1, childPropertyName(member, foldName(name)));
    objects.push(Object.fromEntries([[name, value]]));
  }
  return objects;
}

function childPropertyName(member: ParentPropertyName, childName: string): ParentPropertyName {
  return member === undefined ? undefined : childName;
}

interface Piece {
  from: number;
  to: number;
}

/**
 * Splits the contents of an array or object at top-level commas. A piece holds as many elements as fit into a slice, or
 * a single oversized element. Yields nothing for an empty array or object.
 */
async function* pieces(bytes: Buffer, start: number, end: number): AsyncGenerator<Piece, void> {
  let from = start;
  let lastComma = start;
  let depth = 0;
  let nextYieldOffset = start + scanBytes;
  for (let at = start; at <= end; at++) {
    const byte = at === end ? comma : bytes[at]!;
    if (byte === quote) at = endOfString(bytes, at, end);
    else if (byte === openObject || byte === openList) depth++;
    else if (byte === closeObject || byte === closeList) depth--;
    else if (byte === comma && (depth === 0 || at === end)) {
      if (at - from > sliceBytes && lastComma > from) {
        // A blank piece would be parsed as an empty array or object.
        if (skipSpace(bytes, from, lastComma) === lastComma)
          throw new SyntaxError(`Unexpected comma at byte ${lastComma}`);
        yield { from, to: lastComma };
        await setImmediate();
        from = lastComma + 1;
      }
      lastComma = at;
    }
    if (at > nextYieldOffset) {
      await setImmediate();
      nextYieldOffset = at + scanBytes;
    }
  }
  if (skipSpace(bytes, from, end) < end) yield { from, to: end };
  else if (from > start) throw new SyntaxError(`Unexpected end of an array or object at byte ${end}`);
}

/** Returns the offset of the closing quote of the string at `start`, or the end of the input if it is unterminated. */
function endOfString(bytes: Buffer, start: number, end: number): number {
  let at = start + 1;
  while (at < end && bytes[at] !== quote) at += bytes[at] === backslash ? 2 : 1;
  return at;
}

/** Returns the offset after the colon of the property at `start`, or undefined if there is no colon. */
function findOffsetAfterColon(bytes: Buffer, start: number, end: number): number | undefined {
  const name = skipSpace(bytes, start, end);
  if (bytes[name] !== quote) return undefined;
  const at = skipSpace(bytes, endOfString(bytes, name, end) + 1, end);
  return bytes[at] === colon ? at + 1 : undefined;
}

function skipSpace(bytes: Buffer, start: number, end: number): number {
  let at = start;
  while (at < end && isSpace(bytes[at]!)) at++;
  return at;
}

function findLastNonSpace(bytes: Buffer, start: number, end: number): number {
  let at = end - 1;
  while (at > start && isSpace(bytes[at]!)) at--;
  return at;
}

function isSpace(byte: number): boolean {
  return byte === space || byte === newline || byte === carriageReturn || byte === tab;
}

/** Checks for duplicate names across pieces. Duplicates within a piece are detected when that piece is parsed. */
function checkDuplicateNames(pieces: readonly JsonObject[], member: string): void {
  const names = pieces.flatMap((piece) => Object.keys(piece));
  try {
    new RepeatedNameCheck(`{${names.map((name) => `${JSON.stringify(name)}:0`).join()}}`, [], member).run();
  } catch (error) {
    throw error instanceof RepeatedNameError ? new SyntaxError(`it has ${error.what}`, { cause: error }) : error;
  }
}

function parseText(text: string, from: number, member: ParentPropertyName): JsonValue {
  try {
    const value = parseReplyJson(text);
    if (member !== undefined) new RepeatedNameCheck(text, [], member).run();
    return value;
  } catch (error) {
    if (from === 0 || !(error instanceof SyntaxError)) throw error;
    throw new SyntaxError(`${error.message} (in the section that starts at byte ${from})`, { cause: error });
  }
}

/**
 * Serializes an object like `stringifyJson`, with a trailing newline. Emits the text in pieces and yields to the event
 * loop every few milliseconds. Only arrays that are direct properties of the object are split.
 */
export async function* stringifyJsonInSlices(value: object, indent: number): AsyncGenerator<string, void> {
  const newLine = `\n${' '.repeat(indent)}`;
  let separator = '{';
  for (const [name, member] of Object.entries(value) as [string, JsonValue | undefined][]) {
    if (member === undefined) continue;
    yield `${separator}${newLine}${stringifyJson(name)}: `;
    if (Array.isArray(member) && member.length > sliceElements) yield* stringifyListInSlices(member, indent, newLine);
    else yield stringifyJson(member, indent).replaceAll('\n', newLine);
    separator = ',';
  }
  yield separator === '{' ? '{}\n' : '\n}\n';
}

async function* stringifyListInSlices(
  list: JsonValue[],
  indent: number,
  newLine: string,
): AsyncGenerator<string, void> {
  for (let start = 0; start < list.length; start += sliceElements) {
    // Strip the brackets, which leaves the elements, after a line break if they are indented.
    const text = stringifyJson(list.slice(start, start + sliceElements), indent)
      .slice(1, -1)
      .trimEnd();
    yield `${start === 0 ? '[' : ','}${text.replaceAll('\n', newLine)}`;
    await setImmediate();
  }
  yield `${newLine}]`;
}
