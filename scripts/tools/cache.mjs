import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { homedir, hostname } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';

/** Returns the tool cache that all clones on this machine share. Its layout is `<cache>/<name>/<version>/`. */
export function cacheFolder() {
  const overrideFolder = process.env['JETSTREAM_BACKUP_CACHE'];
  return resolve(
    overrideFolder || join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'jetstream-backup-dev'),
  );
}

/**
 * Fills a cache folder atomically. `fill` writes to a sibling folder that is then renamed into place, so other runs
 * never see partial contents. If two runs fill the same folder, the first one wins.
 * @param {string} folder
 * @param {(temporary: string) => Promise<void>} fill
 */
export async function fillCacheFolder(folder, fill) {
  mkdirSync(dirname(folder), { recursive: true });
  removeStaleTemporaryFolders(dirname(folder));
  const temporary = mkdtempSync(join(dirname(folder), `.${basename(folder)}${ownerMarker}${process.pid}-`));
  try {
    await fill(temporary);
    try {
      renameSync(temporary, folder);
    } catch (error) {
      if (!existsSync(folder)) throw error;
    }
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/**
 * Marker that precedes the process ID in a temporary folder's name. It includes the hostname because containers may
 * share the cache.
 */
const ownerMarker = `-${hostname()}-`;

/**
 * Removes the temporary folders that killed processes on this machine left behind.
 * @param {string} folder
 */
function removeStaleTemporaryFolders(folder) {
  for (const name of readdirSync(folder)) {
    const pid = name.startsWith('.') ? name.split(ownerMarker)[1]?.split('-')[0] : undefined;
    if (pid !== undefined && !isProcessRunning(Number(pid)))
      rmSync(join(folder, name), { recursive: true, force: true });
  }
}

/** @param {number} pid */
function isProcessRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
