import { isObject } from '../util/isObject';
import type { Stats } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { BackupError, messageOf } from '../errors';
import type { JsonObject, JsonValue } from '../model';
import { parseJsonInSlices } from '../util/json/jsonInSlices';
import { systemErrorCodeOf, withFileErrors } from './fileError';

/**
 * Reads a file that contains a JSON object.
 *
 * @throws BackupError `fileAccess`; `limitExceeded` if the file is larger than `maxBytes`; `archiveDamaged` if it is
 * not a JSON object.
 */
export async function readJsonObject(path: string, maxBytes: number): Promise<JsonObject> {
  return await parseJsonObject(await readSmallFile(path, maxBytes), path);
}

/**
 * Parses the contents of a JSON file as an object, without blocking the event loop for large files. `path` is used in
 * error messages.
 *
 * @throws BackupError `archiveDamaged`
 */
export async function parseJsonObject(bytes: Buffer, path: string): Promise<JsonObject> {
  const value = await parse(bytes, path);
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
 * @throws BackupError `fileAccess`; `limitExceeded` if the file is larger than `maxBytes`.
 */
export async function readSmallFile(path: string, maxBytes: number): Promise<Buffer> {
  return await withFileErrors('read the file', path, () => readEntireFile(path, maxBytes));
}

async function readEntireFile(path: string, maxBytes: number): Promise<Buffer> {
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
    const bytes = Buffer.alloc(size);
    let filled = 0;
    for (let read = -1; read !== 0 && filled < size; filled += read) {
      read = (await file.read(bytes, filled, size - filled, filled)).bytesRead;
    }
    return bytes.subarray(0, filled);
  } finally {
    await file.close();
  }
}

async function parse(bytes: Buffer, path: string): Promise<JsonValue> {
  try {
    return await parseJsonInSlices(bytes);
  } catch (error) {
    const cause = bytes.length < 1024 && bytes.toString().trim() === '' ? 'it is empty' : messageOf(error);
    throw new BackupError('archiveDamaged', `${path} is damaged: ${cause}.`, { cause: error });
  }
}
