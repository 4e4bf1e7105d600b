import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '../engine';

/** The worker's bundle, which is beside the program's. */
export const workerFile = join(__dirname, 'worker.js');

/** The version of the extension that the program is a part of. */
export function readVersion(): string {
  return (parseJson(readFileSync(join(__dirname, '..', 'package.json'), 'utf8')) as { version: string }).version;
}
