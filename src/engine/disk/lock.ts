import { mkdir, rm, rmdir, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { throwIfAborted } from '../util/async/abort';
import { ignoreDiskFull, systemErrorCodeOf, withFileErrors } from './fileError';
import { claimFolder, isAbandoned, ownerFile, startHeartbeat, type Heartbeat } from './owner';
import { createPrivateFolder, privateFileMode, privateFolderMode } from './privateFile';
import { ifExists } from './readJson';
import { removeWithRetry } from './retryWhileFileBusy';

/** Interval between attempts to acquire the lock. */
const pollIntervalMs = 200;
/**
 * Maximum age of the marker folder that signals a process waiting for the lock. A waiting process refreshes the marker
 * on every attempt, so an older marker belongs to a process that has exited or acquired the lock.
 */
const waiterTimeoutMs = 3 * pollIntervalMs;
/**
 * Age at which the marker folder that guards the removal of an abandoned lock is stale. A removal never takes this
 * long, so the process that created the marker has exited.
 */
const removalTimeoutMs = 30_000;

/**
 * Acquires a lock that is shared by all processes on this machine. The process that creates the folder holds the lock.
 * A lock whose owner has exited is taken over.
 *
 * On a disk without a free block, the lock is an empty folder or file. It cannot name its owner, so it is taken over only
 * after its heartbeat has timed out.
 *
 * @param folder Absolute path of the lock folder, which must not be used for anything else.
 * @param onWait Called once if the lock is held, or is being taken over, by a process that may still be running.
 * @returns A function that releases the lock and never throws.
 * @throws BackupError `cancelled`, `fileAccess`; `diskFull` if no running process holds the lock and it cannot be created.
 */
export async function acquireLock(
  folder: string,
  signal: AbortSignal,
  onWait: () => void,
): Promise<() => Promise<void>> {
  await createPrivateFolder(dirname(folder));
  // Let a process that is already waiting go first.
  if (await hasLockWaiter(folder)) await delay(2 * pollIntervalMs);
  let hasWaited = false;
  while (!(await tryCreateLock(folder))) {
    if (!(await tryRemoveAbandonedLock(folder))) {
      if (!hasWaited) onWait();
      hasWaited = true;
      await markWaiting(folder).catch(ignoreDiskFull);
      await delay(pollIntervalMs);
    }
    throwIfAborted(signal, 'Waiting for a lock');
  }
  if (hasWaited) await rmdir(waiterMarkerOf(folder)).catch(() => undefined);
  return await holdLock(folder);
}

/** Acquires a lock like {@link acquireLock}, but returns undefined instead of waiting if it is held. */
export async function tryAcquireLock(folder: string): Promise<(() => Promise<void>) | undefined> {
  await createPrivateFolder(dirname(folder));
  await tryRemoveAbandonedLock(folder);
  return (await tryCreateLock(folder)) ? await holdLock(folder) : undefined;
}

async function holdLock(folder: string): Promise<() => Promise<void>> {
  const remove = () => removeWithRetry(folder, { recursive: true, force: true }).catch(() => undefined);
  try {
    const heartbeat = await claimLock(folder);
    return async () => {
      await heartbeat.stop();
      await remove();
    };
  } catch (error) {
    await remove();
    throw error;
  }
}

async function claimLock(path: string): Promise<Heartbeat> {
  if (!(await withFileErrors('read the lock', path, () => stat(path))).isDirectory()) return startHeartbeat(path);
  return await claimFolder(path).catch(async (error: unknown) => {
    ignoreDiskFull(error);
    await withFileErrors('write the lock', path, () => rm(join(path, ownerFile), { force: true }));
    return startHeartbeat(path);
  });
}

/** Checks whether another caller is waiting for the lock, in which case the holder should release it soon. */
export async function hasLockWaiter(folder: string): Promise<boolean> {
  const marker = await ifExists(stat(waiterMarkerOf(folder))).catch(() => undefined);
  return marker !== undefined && Date.now() - marker.mtimeMs < waiterTimeoutMs;
}

async function markWaiting(folder: string): Promise<void> {
  const now = new Date();
  if (!(await tryCreateFolder(waiterMarkerOf(folder))))
    await utimes(waiterMarkerOf(folder), now, now).catch(() => undefined);
}

function waiterMarkerOf(folder: string): string {
  return `${folder}.wanted`;
}

async function tryCreateLock(path: string): Promise<boolean> {
  return await tryCreateFolder(path).catch((error: unknown) => {
    ignoreDiskFull(error);
    // On ext4, a folder needs a block, but an empty file does not.
    return tryCreate('create the lock', path, () => writeFile(path, '', { flag: 'wx', mode: privateFileMode }));
  });
}

async function tryCreateFolder(folder: string): Promise<boolean> {
  return await tryCreate('create the folder', folder, () => mkdir(folder, { mode: privateFolderMode }));
}

/** Returns false if the path already exists. */
async function tryCreate(action: string, path: string, create: () => Promise<unknown>): Promise<boolean> {
  return await withFileErrors(action, path, async () => {
    try {
      await create();
      return true;
    } catch (error) {
      if (systemErrorCodeOf(error) === 'EEXIST') return false;
      throw error;
    }
  });
}

/**
 * Removes an abandoned lock. A second lock serializes removals, and the abandonment check is repeated while that second
 * lock is held. Otherwise one process could remove a lock that another process has just acquired.
 *
 * @returns False if the caller must wait for another process.
 */
async function tryRemoveAbandonedLock(folder: string): Promise<boolean> {
  if (!(await isAbandoned(folder))) return false;
  const removalMarker = `${folder}.removal`;
  if (!(await tryCreateFolder(removalMarker))) {
    const marker = await ifExists(stat(removalMarker));
    const isStale = marker !== undefined && Date.now() - marker.mtimeMs > removalTimeoutMs;
    return (
      isStale &&
      (await rmdir(removalMarker).then(
        () => true,
        () => false,
      ))
    );
  }
  try {
    if (await isAbandoned(folder)) await removeWithRetry(folder, { recursive: true, force: true });
    return true;
  } finally {
    await rmdir(removalMarker).catch(() => undefined);
  }
}
