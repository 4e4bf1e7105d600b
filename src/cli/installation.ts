import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '../engine/helpers';

/** Path of the worker bundle, which is in the same folder as the CLI bundle. */
export const workerFile = join(__dirname, 'worker.js');

/** Reads the version of the extension that ships this command-line tool. */
export function readVersion(): string {
  return (parseJson(readFileSync(join(__dirname, '..', 'package.json'), 'utf8')) as { version: string }).version;
}
