import { isRemote } from '../../storage/address';
import { isStorageFailure } from '../../storage/storage';
import { raceWithAbort, settledWithin } from '../../util/async/abort';
import { folderLocation } from './folder/folderLocation';
import type { Location } from './location';
import { s3Location } from './s3/s3Location';

/** Returns the handling of the sets at a path. */
export function locationOf(path: string): Location {
  return isRemote(path) ? s3Location : folderLocation;
}

/**
 * Returns whether a set exists and is accessible.
 *
 * @throws BackupError only for a failure of the store.
 */
export async function hasSet(set: string): Promise<boolean> {
  try {
    return await locationOf(set).hasSet(set);
  } catch (error) {
    if (isStorageFailure(error)) throw error;
    return false;
  }
}

/**
 * Timeouts in milliseconds for releasing read locks, normally and after cancellation. A hung disk must not block a
 * finished operation, but a slow disk gets time to finish because the set may be deleted next.
 */
const releaseTimeoutMs = 5000;
const canceledReleaseTimeoutMs = 300;

/**
 * Runs `body` while the set that contains a path cannot be deleted or renamed. Any other path is not locked.
 *
 * @param signal Ends the wait for an unresponsive disk. `body` must handle cancellation itself.
 */
export async function withReadLock<T>(path: string, body: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  const acquired = locationOf(path).lockForReading(path);
  await raceWithAbort(acquired, signal, 'Reading the backup').catch(() => undefined);
  try {
    return await body();
  } finally {
    const released = acquired.then((release) => release());
    await settledWithin(released, signal?.aborted === true ? canceledReleaseTimeoutMs : releaseTimeoutMs);
  }
}
