import { homedir, userInfo } from 'node:os';
import { isAbsolute, join } from 'node:path';

/** The conventional home folder of a user who has none. */
export const missingHomeFolder = '/nonexistent';

const homeFolderSources = { environment: () => homedir(), userDatabase: () => userInfo().homedir };

/**
 * Returns the user's home folder, or undefined if there is none, as in a container that runs under an arbitrary user ID.
 *
 * @param preferred Source that takes precedence if `HOME` and the system's user database differ.
 */
export function findHomeFolder(preferred: keyof typeof homeFolderSources = 'environment'): string | undefined {
  for (const read of [homeFolderSources[preferred], ...Object.values(homeFolderSources)]) {
    try {
      const folder = read();
      if (folder !== '' && folder !== missingHomeFolder) return folder;
    } catch {
      // The user has no entry in the user database.
    }
  }
  return undefined;
}

/** The variable that specifies the folder for the user's caches. */
export const cacheVariable = process.platform === 'win32' ? 'LOCALAPPDATA' : 'XDG_CACHE_HOME';

/** Returns this product's folder in the user's cache, or undefined if the user has no cache. It may not exist yet. */
export function findCacheFolder(): string | undefined {
  const configured = process.env[cacheVariable] ?? '';
  if (isAbsolute(configured)) return join(configured, 'jetstream-backup');
  const home = findHomeFolder();
  return home && join(home, '.cache', 'jetstream-backup');
}
