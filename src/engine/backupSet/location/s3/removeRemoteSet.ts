import { BackupError, toBackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { storageOf } from '../../../storage/storageOf';
import { claimNamePrefix, manifestName, uploadMarkerName } from '../../layout/layout';
import { immediately, type InOrder } from '../location';
import { hasManifestObject, maxMarkerBytes, parseUploadMarker, writeUploadMarker } from './uploadMarker';

/**
 * Deletes a set from object storage. The marker first announces the deletion, and the manifest is the first object to
 * go. An interrupted deletion therefore leaves either the intact set, or objects that are not listed and that a later
 * run removes. If the manifest is not deleted, the marker is restored.
 *
 * If the store rejects the announcement, as a bucket over its quota does, the set is deleted without it. The remains of an
 * interruption are then reported as a set that has lost its manifest.
 *
 * @param unlist Runs the deletion of the manifest.
 * @throws BackupError `notABackup` if the set has no manifest; an error of the storage.
 */
export async function removeRemoteSet(set: string, unlist: InOrder = immediately): Promise<void> {
  const storage = storageOf(set);
  const names = (await storage.list(set, { recursive: true })).files.map(({ name }) => name);
  if (!names.includes(manifestName)) throw new BackupError('notABackup', `${set} has already been deleted.`);
  const markerPath = joinPath(set, uploadMarkerName);
  const original = names.includes(uploadMarkerName) ? await readIfExists(markerPath) : undefined;
  // A new marker can be taken back only with the permission to delete, so check for that first.
  if (original === undefined) await storage.remove(markerPath);
  const objects = (original && (await parseUploadMarker(set, original)))?.objects ?? new Map();
  const isAnnounced = await writeUploadMarker(set, { state: 'incomplete', objects }).then(() => true, ignoreRejection);
  try {
    await unlist(() => storage.remove(joinPath(set, manifestName)));
  } catch (error) {
    if (isAnnounced) await restoreMarker(set, original).catch(() => undefined);
    throw error;
  }
  try {
    await storage.removeAll(
      set,
      names.filter((name) => name !== manifestName && name !== uploadMarkerName),
    );
    // A copy that was resumed can have left the parts of an upload.
    const isCopy = names.some((name) => name.startsWith(claimNamePrefix));
    await (isCopy ? storage.removeFolder(set) : storage.remove(markerPath));
  } catch (cause) {
    const { code, message } = toBackupError(cause);
    const remedy = isAnnounced
      ? 'After 24 hours, a scheduled backup or the command-line tool removes them.'
      : 'Delete them.';
    throw new BackupError(code, `${set} is no longer a backup, but some of its objects remain. ${remedy} ${message}`, {
      cause,
    });
  }
}

/** Returns false if the store has declined a write. Throws any other error. */
function ignoreRejection(error: unknown): false {
  if (['storageDenied', 'diskFull'].includes(toBackupError(error).code)) return false;
  throw error;
}

/**
 * Restores the marker of a set that still has its manifest. If another process deletes the set concurrently, the marker
 * ends up `incomplete`, because a `complete` one without a manifest would be reported as damage.
 */
async function restoreMarker(set: string, original: Buffer | undefined): Promise<void> {
  const storage = storageOf(set);
  const path = joinPath(set, uploadMarkerName);
  if (!(await hasManifestObject(set))) return;
  await (original === undefined ? storage.remove(path) : storage.write(path, original));
  if (!(await hasManifestObject(set))) await writeUploadMarker(set, { state: 'incomplete', objects: new Map() });
}

async function readIfExists(path: string): Promise<Buffer | undefined> {
  try {
    return await storageOf(path).read(path, maxMarkerBytes);
  } catch (error) {
    if (['fileAccess', 'archived'].includes(toBackupError(error).code)) return undefined;
    throw error;
  }
}
