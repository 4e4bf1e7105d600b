import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rm, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { BackupError } from '../../errors';
import { claimFolder, isAbandoned, ownerFile } from '../../disk/owner';
import { privateFolderMode, writePrivateFile } from '../../disk/privateFile';
import { untilAborted } from '../../util/abort';
import { settledWithin } from '../../util/withTimeout';
import { isReadSign, readSignOf } from '../layout/layout';
import { setAround } from './knownSource';

/** A disk that hangs does not hold up who has ended. A busy one is waited for: the set may be deleted next. */
const [endMs, afterCancelMs] = [5000, 300];

const ignoreFile = '.gitignore';

/**
 * Runs `body`, which reads a backup, and has a folder beside the set say so for as long: then nobody deletes or renames it, in
 * whatever window or on whatever machine. Where no such folder can be made, nobody can delete the set from there either.
 *
 * @param source the set, or anything in it; of what is part of no set nothing is said
 * @param signal ends the wait for a disk that takes no write; what a cancel means is for `body` to say
 */
export async function whileRead<T>(
  source: string | readonly string[],
  body: () => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const put = Promise.all([source].flat().map(holdSet));
  await untilAborted(put, signal, 'Reading the backup').catch(() => undefined);
  try {
    return await body();
  } finally {
    const takenAway = put.then((releases) => Promise.all(releases.map((release) => release())));
    await settledWithin(takenAway, signal?.aborted === true ? afterCancelMs : endMs);
  }
}

/** Keeps the set that contains `source` from being deleted or renamed until the returned function is called. Never throws. */
export async function holdSet(source: string): Promise<() => Promise<void>> {
  return (await putSign(source)) ?? (() => Promise.resolve());
}

/**
 * Has a set be left alone while somebody reads it. Signs of processes that are gone are removed.
 *
 * @throws BackupError `fileAccess`
 */
export async function assertNotRead(set: string): Promise<void> {
  if ((await sweepSigns(set)) === 0) return;
  const text = `${set} is being read by a run of this or another window. Wait until it has ended, or cancel it.`;
  throw new BackupError('fileAccess', text);
}

/** Removes the signs of processes that are gone, and tells how many are left. */
async function sweepSigns(set: string): Promise<number> {
  const entries = await readdir(dirname(set), { withFileTypes: true }).catch(() => []);
  let left = 0;
  for (const { name } of entries.filter((each) => each.isDirectory() && isReadSign(each.name, basename(set)))) {
    const sign = join(dirname(set), name);
    if (await isAbandoned(sign)) await removeSign(sign);
    else left += 1;
  }
  return left;
}

/** Only what a sign has: a folder of somebody else that has such a name stays. Never throws. */
async function removeSign(path: string): Promise<void> {
  await Promise.allSettled([ownerFile, ignoreFile].map((name) => rm(join(path, name))));
  await rmdir(path).catch(() => undefined);
}

/** @returns what takes it away again; undefined where none can be put there */
async function putSign(source: string): Promise<(() => Promise<void>) | undefined> {
  const set = await setAround(source).catch(() => undefined);
  if (set === undefined) return undefined;
  const path = readSignOf(set, randomBytes(4).toString('hex'));
  try {
    await sweepSigns(set);
    await mkdir(path, { mode: privateFolderMode });
    await writePrivateFile(join(path, ignoreFile), '*\n');
    const heartbeat = await claimFolder(path);
    return async () => {
      await heartbeat.stop();
      await removeSign(path);
    };
  } catch {
    await removeSign(path);
    return undefined;
  }
}
