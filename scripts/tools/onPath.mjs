import { existsSync, statSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';

/**
 * Returns every location of a program on PATH, in order. Relative PATH entries are ignored, because callers may use the
 * result from another working directory or read the file.
 * @param {string} name Program name without `.exe`.
 * @returns {string[]}
 */
export function findOnPath(name) {
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  const folders = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => isAbsolute(folder));
  return folders.map((folder) => join(folder, file)).filter((path) => existsSync(path) && statSync(path).isFile());
}
