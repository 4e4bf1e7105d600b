import { isObject } from '../util/isObject';
import type { Stats } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { BackupError, messageOf } from '../errors';
import type { JsonObject, JsonValue } from '../model';
import { EncodingError, toUtf8 } from '../util/text/decodeText';
import { explainSyntaxError } from '../util/json/explainSyntaxError';
import { JsonComplexityGuard, JsonLimitError, type JsonLimits } from '../util/json/jsonComplexityGuard';
import { parseJsonInSlices } from '../util/json/jsonInSlices';
import { readChunks } from './archiveFile';
import { systemErrorCodeOf, withFileErrors } from './fileError';

/** Limits for one kind of JSON file. */
export interface JsonFileLimits extends JsonLimits {
  maxBytes: number;
}

/** Size in bytes above which a file is checked against its limits before it is read into memory. */
const maxUnscannedBytes = 32 * 1024 * 1024;
/** Size in bytes of the largest file that is parsed a second time to explain a syntax error. */
const maxExplainedBytes = 128 * 1024;

/**
 * Reads a file that contains a JSON object.
 *
 * @param limits Maximum size in bytes, or all limits of this kind of file.
 * @throws BackupError `fileAccess`; `limitExceeded`; `archiveDamaged` if it is not a JSON object.
 */
export async function readJsonObject(path: string, limits: number | JsonFileLimits): Promise<JsonObject> {
  if (typeof limits === 'number') return await parseJsonObject(await readSmallFile(path, limits), path);
  await withFileErrors('read the file', path, () => scanLargeFile(path, limits));
  return await parseJsonObject(await readSmallFile(path, limits.maxBytes), path, limits);
}

/** Checks a large file against its limits in constant memory. */
async function scanLargeFile(path: string, limits: JsonFileLimits): Promise<void> {
  const { size } = await statRegularFile(path);
  if (size <= maxUnscannedBytes || size > limits.maxBytes) return;
  const guard = new JsonComplexityGuard(size, limits);
  let isFirstChunk = true;
  for await (const chunk of readChunks(path, { chunkSize: 512 * 1024, inPlace: true })) {
    // Only UTF-8 can be scanned. A file in UTF-16, which has zero bytes, is checked after it is converted.
    if (isFirstChunk && chunk.subarray(0, 4).includes(0)) return;
    isFirstChunk = false;
    try {
      guard.scanBytes(chunk);
    } catch (error) {
      throw toParseError(error, path);
    }
  }
}

/**
 * Parses the contents of a JSON file as an object, without blocking the event loop for large files. `path` is used in
 * error messages.
 *
 * @throws BackupError `archiveDamaged`; `limitExceeded` if `limits` is given.
 */
export async function parseJsonObject(bytes: Buffer, path: string, limits?: JsonLimits): Promise<JsonObject> {
  const value = await parse(bytes, path, limits);
  if (!isObject(value))
    throw new BackupError('archiveDamaged', `${path} is damaged: it does not contain a JSON object.`);
  return value;
}

/**
 * Returns the result of a call such as `stat` or `readdir`, or undefined if the path does not exist.
 *
 * @param notFoundCodes Error codes that mean the path does not exist. The default includes `ENOTDIR` (a parent is a file);
 * omit that code to treat it as an error.
 */
export async function ifExists<T>(
  operation: Promise<T>,
  notFoundCodes: readonly string[] = ['ENOENT', 'ENOTDIR'],
): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (notFoundCodes.includes(systemErrorCodeOf(error) ?? '')) return undefined;
    throw error;
  }
}

/** Returns the stats of a file, and throws if it is not a regular file. */
export async function statRegularFile(path: string): Promise<Stats> {
  const stats = await stat(path);
  if (!stats.isFile()) throw new BackupError('fileAccess', `${path} is not a regular file.`);
  return stats;
}

/**
 * Reads an entire file into memory.
 *
 * @param allocate Returns memory of at least the file's size.
 * @throws BackupError `fileAccess`; `limitExceeded` if the file is larger than `maxBytes`.
 */
export async function readSmallFile(
  path: string,
  maxBytes: number,
  allocate = (size: number): Buffer => Buffer.alloc(size),
): Promise<Buffer> {
  return await withFileErrors('read the file', path, () => readEntireFile(path, maxBytes, allocate));
}

async function readEntireFile(path: string, maxBytes: number, allocate: (size: number) => Buffer): Promise<Buffer> {
  // Check the file type first, because opening a named pipe would block indefinitely.
  const { size } = await statRegularFile(path);
  if (size > maxBytes) {
    throw new BackupError(
      'limitExceeded',
      `${path} is too large: it is ${size} bytes, but the limit for this kind of file is ${maxBytes} bytes.`,
    );
  }
  const file = await open(path, 'r');
  try {
    const bytes = allocate(size);
    let filled = 0;
    for (let read = -1; read !== 0 && filled < size; filled += read) {
      read = (await file.read(bytes, filled, size - filled, filled)).bytesRead;
    }
    return bytes.subarray(0, filled);
  } finally {
    await file.close();
  }
}

async function parse(bytes: Buffer, path: string, limits: JsonLimits | undefined): Promise<JsonValue> {
  try {
    return await parseJsonInSlices(toUtf8(bytes), limits);
  } catch (error) {
    throw toParseError(explainParseError(error, bytes), path);
  }
}

/** Replaces the parser's error for a small file, which may quote its contents, with the cause and the line. */
function explainParseError(error: unknown, bytes: Buffer): unknown {
  if (!(error instanceof SyntaxError) || bytes.length > maxExplainedBytes) return error;
  const text = toUtf8(bytes).toString();
  if (text.trim() === '') return new SyntaxError('it is empty');
  const found = explainSyntaxError(text);
  // The general reason is also given for valid JSON that was rejected, such as one with a duplicate name.
  if (found.reason === 'syntax error') return error;
  return new SyntaxError(`${found.reason} (line ${found.line})`);
}

function toParseError(cause: unknown, path: string): BackupError {
  if (cause instanceof EncodingError) {
    const text = `${path} is damaged: it is not valid UTF-8 text. If you have edited it, save it as UTF-8.`;
    return new BackupError('archiveDamaged', text, { cause });
  }
  return cause instanceof JsonLimitError
    ? new BackupError('limitExceeded', `${path} exceeds a limit for this kind of file: ${cause.message}.`, { cause })
    : new BackupError('archiveDamaged', `${path} is damaged: ${messageOf(cause)}.`, { cause });
}
