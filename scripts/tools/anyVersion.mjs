import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { alone } from './alone.mjs';
import { UnavailableError } from './binary.mjs';
import { cacheFolder, fillCacheFolder } from './cache.mjs';
import { findOnPath } from './onPath.mjs';
import { logStatus, messageOf, runTimed } from './say.mjs';

/**
 * @typedef {object} Source
 * @property {string} label Completes "trying …".
 * @property {(folder: string) => Promise<void>} install Puts the program into the folder.
 * @typedef {object} Program
 * @property {string} name
 * @property {string} variable Environment variable that can override the path.
 * @property {string} cacheName Name of the program's folder in the cache.
 * @property {string} [formula] Homebrew formula, for the installation hint. Without one, PATH is not searched.
 * @property {Source[]} sources
 */

/**
 * Returns the path of a program whose version does not matter. Sources, in order: its environment variable, PATH, the
 * cache and `program.sources`. Throws `UnavailableError`.
 * @param {Program} program
 * @returns {Promise<string>}
 */
export async function getAnyVersion({ name, variable, cacheName, formula, sources }) {
  const installed = process.env[variable] || (formula === undefined ? undefined : findOnPath(name)[0]);
  if (installed !== undefined) return installed;
  const folder = join(cacheFolder(), name, cacheName);
  const cached = join(folder, executableName(name));
  for (const { label, install } of sources) {
    if (existsSync(cached)) break;
    await alone(name, async () => {
      // Another process may have installed the program while this process waited for the lock.
      if (!existsSync(cached)) await runTimed(name, `trying ${label}`, () => fillCacheFolder(folder, install));
    }).catch((error) => logStatus(name, `failed: ${messageOf(error)}`));
  }
  if (existsSync(cached)) return cached;
  const hint =
    formula === undefined ? 'Put micromamba on the PATH' : `Put it on the PATH (macOS: brew install ${formula})`;
  throw new UnavailableError(`Could not install ${name} (see above). ${hint}, or set ${variable} to its path.`);
}

/** @param {string} name */
export function executableName(name) {
  return process.platform === 'win32' ? `${name}.exe` : name;
}
