import { mkdirSync, statSync } from 'node:fs';
import module from 'node:module';
import { dirname, join } from 'node:path';
import { findCacheFolder } from '../../engine/startup';

/**
 * Keeps the compiled code of all threads for the next run. Node.js runs that code unchecked, so the
 * cache is used only if no other user can write to it.
 */
export function enableCompileCache(): void {
  const cache = findCacheFolder();
  if (cache === undefined || process.env['NODE_COMPILE_CACHE'] !== undefined) return;
  const folder = join(cache, 'code');
  try {
    if (![folder, cache, dirname(cache)].every(isPrivate)) return;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
  } catch {
    // The tool also runs without a writable home folder.
    return;
  }
  // Worker threads read only the variable.
  process.env['NODE_COMPILE_CACHE'] = folder;
  module.enableCompileCache(folder);
}

/** Returns whether only this user can write to a folder, or can create it. Under `sudo`, the home folder can be another user's. */
function isPrivate(folder: string): boolean {
  if (process.getuid === undefined) return true;
  const stats = statSync(folder, { throwIfNoEntry: false });
  return stats === undefined
    ? isPrivate(dirname(folder))
    : stats.uid === process.getuid() && (stats.mode & 0o022) === 0;
}
