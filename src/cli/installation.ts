import { createRequire } from 'node:module';
import { join } from 'node:path';

/** Path of the worker bundle, which is in the same folder as the CLI bundle. */
export const workerFile = join(__dirname, 'worker.js');

/** Reads the version of the extension that ships this command-line tool. */
export function readVersion(): string {
  return (createRequire(__filename)('../package.json') as { version: string }).version;
}
