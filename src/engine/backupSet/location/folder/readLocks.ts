import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm, rmdir, stat, utimes } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isDiskFull } from '../../../disk/fileError';
import { gitIgnoreName, hideFromGit } from '../../../disk/gitIgnore';
import { claimFolder, heartbeatIntervalMs, isAbandoned, ownerFile } from '../../../disk/owner';
import { privateFolderMode } from '../../../disk/privateFile';
import { removeWithRetry } from '../../../disk/retryWhileFileBusy';
import { BackupError } from '../../../errors';
import { isDriveRoot } from '../../../util/paths';
import { isReadLockName, readLockPathOf } from '../../layout/layout';
import { findEnclosingSet } from '../../manifest/identifySource';

/**
 * Creates a read lock, a folder next to the set that contains `source`, which prevents any window or machine from deleting
 * or renaming it. On a full disk, a {@link ReadMark} takes its place. If the lock cannot be created for another reason,
 * this process cannot delete the set either. Never throws.
 *
 * @returns The function that releases the lock.
 */
export async function acquireReadLock(source: string): Promise<() => Promise<void>> {
  return (await createReadLock(source)) ?? (() => Promise.resolve());
}

/**
 * Checks that no process holds a read lock on a set. Removes stale locks of exited processes.
 *
 * @throws BackupError `fileAccess`
 */
export async function assertNotReadLocked(set: string): Promise<void> {
  if (!(await hasReadMark(set)) && (await sweepStaleLocks(set)) === 0) return;
  const text =
    `${set} is being read by an operation in this window or another process. ` +
    'Wait for that operation to finish, or cancel it.';
  throw new BackupError('fileAccess', text);
}

/** Removes the stale locks of exited processes and returns the number of remaining locks. */
async function sweepStaleLocks(set: string): Promise<number> {
  const entries = await readdir(dirname(set), { withFileTypes: true }).catch(() => []);
  let remainingLocks = 0;
  for (const { name } of entries.filter((each) => each.isDirectory() && isReadLockName(each.name, basename(set)))) {
    const lockPath = join(dirname(set), name);
    if (await isAbandoned(lockPath)) await removeReadLock(lockPath);
    else remainingLocks += 1;
  }
  return remainingLocks;
}

/**
 * Removes only a lock's own files, so that an unrelated folder with such a name is kept. Never throws.
 *
 * @param removeFile Default: no retry, because a stale lock on a read-only share would delay every read.
 */
async function removeReadLock(path: string, removeFile: (file: string) => Promise<void> = rm): Promise<void> {
  await Promise.allSettled([ownerFile, gitIgnoreName].map((name) => removeFile(join(path, name))));
  await rmdir(path).catch(() => undefined);
}

/**
 * Creates a read lock.
 *
 * @returns A function that releases the lock, or undefined if it could not be created.
 */
async function createReadLock(source: string): Promise<(() => Promise<void>) | undefined> {
  const set = await findEnclosingSet(source).catch(() => undefined);
  // A root has no folder next to it, and cannot be deleted or renamed.
  if (set === undefined || isDriveRoot(set)) return undefined;
  return await createLockFolder(set).catch((error: unknown) => (isDiskFull(error) ? holdReadMark(set) : undefined));
}

/** Marks a set as being read, and returns the function that removes the mark. */
async function holdReadMark(set: string): Promise<() => Promise<void>> {
  const mark = new ReadMark(set);
  let pendingBeat: Promise<void> | undefined;
  await mark.refresh();
  const timer = setInterval(() => {
    pendingBeat ??= mark.refresh().finally(() => (pendingBeat = undefined));
  }, heartbeatIntervalMs).unref();
  return async () => {
    clearInterval(timer);
    await pendingBeat;
    await mark.remove();
  };
}

async function createLockFolder(set: string): Promise<() => Promise<void>> {
  const path = readLockPathOf(set, randomBytes(4).toString('hex'));
  try {
    await sweepStaleLocks(set);
    await mkdir(path, { mode: privateFolderMode });
    await hideFromGit(path);
    const heartbeat = await claimFolder(path);
    return async () => {
      await heartbeat.stop();
      await removeReadLock(path, removeWithRetry);
    };
  } catch (error) {
    await removeReadLock(path);
    throw error;
  }
}

/** Lead of a mark over the current time. It is large enough to distinguish a mark from a clock that is wrong. */
const markLeadMs = 24 * 60 * 60_000;
/** Time after which a mark that was not refreshed expires. It also allows for clock skew between machines. */
const markTimeoutMs = 2 * 60_000;

/**
 * The read lock of a set on a full disk, where nothing can be created. The reader keeps the modification time of the
 * set's folder one day ahead, which needs neither a block nor an inode. Its methods never throw.
 */
class ReadMark {
  /** The modification time that this reader wrote last. */
  private ownTime: number | undefined;
  /** The last modification time that this reader replaced, which can be the mark of another reader. */
  private otherTime = 0;

  constructor(private readonly set: string) {}

  async refresh(): Promise<void> {
    const time = await readModifiedTime(this.set);
    if (time === undefined) return;
    if (time !== this.ownTime) this.otherTime = time;
    await this.write(Date.now() + markLeadMs);
    this.ownTime = await readModifiedTime(this.set);
  }

  /** Removes this reader's mark, and leaves or reinstates that of another reader. */
  async remove(): Promise<void> {
    if (this.ownTime !== undefined && this.ownTime === (await readModifiedTime(this.set)))
      await this.write(this.otherTime);
  }

  private async write(time: number): Promise<void> {
    // The half keeps the conversion to seconds from rounding the time down to the previous millisecond.
    await utimes(this.set, new Date(), (time + 0.5) / 1000).catch(() => undefined);
  }
}

async function hasReadMark(set: string): Promise<boolean> {
  return Math.abs(((await readModifiedTime(set)) ?? 0) - markLeadMs - Date.now()) < markTimeoutMs;
}

async function readModifiedTime(set: string): Promise<number | undefined> {
  return await stat(set).then(
    ({ mtimeMs }) => Math.floor(mtimeMs),
    () => undefined,
  );
}
