import { randomBytes } from 'node:crypto';
import { claimNamePrefix, manifestName } from '../../../backupSet/layout/layout';
import { readUploadMarker } from '../../../backupSet/location/s3/uploadMarker';
import { sha256Of } from '../../../disk/privateFile';
import { BackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { storageOf } from '../../../storage/storageOf';
import type { SetCopy } from './setCopy';

/**
 * Reserves the prefix of a copy in object storage, without locks or conditional writes. Each copy first writes its own
 * claim and then lists the prefix, so at least one of two concurrent copies finds the other before it overwrites
 * anything. Copies of the same set may proceed together, because they write the same bytes. A claim stays until its
 * prefix is removed, because the credentials may be unable to delete.
 *
 * @returns False if the prefix has become a complete set.
 * @throws BackupError `fileAccess` if another tool or the copy of another set uses the prefix; an error of the storage.
 */
export async function claimPrefix({ directory, started, files, ctx }: SetCopy): Promise<boolean> {
  const { signal } = ctx;
  const storage = storageOf(directory);
  const contentId = sha256Of(Buffer.from(JSON.stringify([started, files.flatMap(({ sha256 }) => sha256 ?? [])])));
  const ownPrefix = `${claimNamePrefix}${contentId.slice(0, 32)}-`;
  const isFree = async () => {
    const names = (await storage.list(directory, { signal, recursive: true })).files.map(({ name }) => name);
    if (names.includes(manifestName)) return false;
    const claims = names.filter((name) => name.startsWith(claimNamePrefix));
    if (claims.some((name) => !name.startsWith(ownPrefix)))
      throw prefixInUseError(`The copy of another set to ${directory} is in progress or was interrupted.`);
    if (names.length > claims.length && (await readUploadMarker(directory)) === undefined)
      throw prefixInUseError(`${directory} has objects but no manifest, so another tool may be copying the set there.`);
    return true;
  };
  if (!(await isFree())) return false;
  const claim = joinPath(directory, ownPrefix + randomBytes(8).toString('hex'));
  await storage.write(claim, '{}', { signal });
  let isClaimed = false;
  try {
    return (isClaimed = await isFree());
  } finally {
    if (!isClaimed) await storage.remove(claim, { signal }).catch(() => undefined);
  }
}

function prefixInUseError(reason: string): BackupError {
  const text = `${reason} Wait until it finishes, or delete the objects of that prefix, then copy again.`;
  return new BackupError('fileAccess', text);
}
