/**
 * Unpacked copies that outlive one call, because a restore reads its source for the prompts, the plan and the upload.
 * A copy is removed when the last plan that uses it has run, or when it has been idle for a while.
 */
import { stat } from 'node:fs/promises';
import { BackupError } from '../../errors';
import { isInsideFolder } from '../../util/isInsideFolder';
import { readFileFingerprint } from '../readFileFingerprint';
import { ifExists } from '../readJson';
import { isInTemporaryFolder } from '../temporary/temporaryFolder';
import { createUnpackedCopy, type UnpackedCopy } from './unpackedCopy';
import { CopyCache } from '../temporary/copyCache';

interface SharedCopy extends UnpackedCopy {
  /** Fingerprint of the tar file before it was unpacked. */
  fingerprint: string;
  /** Number of plans that use the copy and have not run. */
  pendingPlans: number;
}

const copies = new CopyCache<SharedCopy>();

/**
 * Returns an unpacked copy of a tar file. Reuses an earlier copy if the file is unchanged.
 *
 * @throws BackupError An error of {@link createUnpackedCopy}.
 */
export async function getSharedCopy(file: string, signal?: AbortSignal): Promise<UnpackedCopy> {
  const fingerprint = await readFileFingerprint(file);
  const known = copies.list(file).find((each) => each.fingerprint === fingerprint);
  if (known !== undefined && (await ifExists(stat(known.folder))) !== undefined) {
    copies.markUsed(file);
    return known;
  }
  if (known !== undefined) await copies.remove(known);
  const copy = { ...(await createUnpackedCopy(file, signal)), fingerprint, pendingPlans: 0 };
  copies.add(copy);
  return copy;
}

/** Returns the tar file that a path was unpacked from, or undefined if the path is not in a shared copy. */
export function findPackedFile(path: string): string | undefined {
  return findCopy(path)?.file;
}

/** Keeps the copies of a file, including later ones, until the returned function is called. */
export function holdSharedCopies(file: string): () => void {
  return copies.hold(file);
}

/** Records that a plan uses the copy that contains `path`, if there is one. See {@link withPlannedCopies}. */
export function reserveSharedCopy(path: string): void {
  const copy = findCopy(path);
  if (copy !== undefined) copy.pendingPlans += 1;
}

/**
 * Runs a plan that reads the given paths, then removes the copies among them that no other plan uses.
 *
 * @throws BackupError `changedMeanwhile`, before `body` runs, if a copy no longer exists.
 */
export async function withPlannedCopies<T>(paths: readonly string[], body: () => Promise<T>): Promise<T> {
  const unpackedPaths = paths.filter((path) => isInTemporaryFolder('unpacked', path));
  const used = [...new Set(unpackedPaths.flatMap((path) => findCopy(path) ?? []))];
  const releases = used.map(({ file }) => holdSharedCopies(file));
  try {
    for (const path of unpackedPaths) {
      if ((await ifExists(stat(path))) !== undefined) continue;
      const text = `Nothing was restored, because the unpacked copy of the backup (${path}) has expired. Create the plan again.`;
      throw new BackupError('changedMeanwhile', text);
    }
    return await body();
  } finally {
    for (const release of releases) release();
    for (const copy of used) if (--copy.pendingPlans <= 0 && !copies.isHeld(copy.file)) await copies.remove(copy);
  }
}

function findCopy(path: string): SharedCopy | undefined {
  return copies.list().find(({ folder }) => isInsideFolder(folder, path));
}
