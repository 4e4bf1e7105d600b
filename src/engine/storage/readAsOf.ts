import { resolvePath } from './address';
import type { StorageAccess } from './s3Settings';

/**
 * Returns an access that shows one location as it was at an earlier time, and rejects all changes to it. Other addresses
 * are unaffected, even in the same bucket.
 *
 * @param location Address of a folder or file in object storage.
 * @param asOf Time in ISO 8601 format, with a time zone.
 */
export function readAsOf(access: StorageAccess, location: string, asOf: string): StorageAccess {
  const asOfLocation = resolvePath(location);
  return {
    workerFile: access.workerFile,
    settingsOf: async (path) => ({ ...(await access.settingsOf(path)), asOf, asOfLocation }),
    approveProgram: (command, path) => access.approveProgram(command, path),
  };
}
