import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';

/**
 * Returns the SHA-256 of the sources that `npm run wasm` compiles. The generated file records it, so that a test can
 * detect a stale build.
 */
export function sourceHash() {
  const folder = join(root, 'assembly');
  const hash = createHash('sha256');
  const files = readdirSync(folder).filter((name) => name.endsWith('.ts'));
  for (const file of files.sort()) hash.update(readFileSync(join(folder, file), 'utf8').replaceAll('\r\n', '\n'));
  return hash.digest('hex');
}
