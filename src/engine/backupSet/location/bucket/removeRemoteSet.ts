import { BackupError, toBackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { storageOf } from '../../../storage/storageOf';
import { manifestName, uploadMarkerName } from '../../layout/layout';
import { removeUpload } from './abandonedUploads';
import { hasManifestObject } from './readUploadState';
import { maxMarkerBytes, readUploadMarker, writeUploadMarker } from './uploadMarker';

/**
 * Deletes a set from object storage. The marker first announces the deletion, and the manifest is the first object to
 * go. An interrupted deletion therefore leaves either the intact set, or objects that are not listed and that a later
 * run removes. If the manifest is not deleted, the marker is restored.
 *
 * @throws BackupError An error of the storage.
 */
export async function removeRemoteSet(set: string): Promise<void> {
  const storage = storageOf(set);
  const markerPath = joinPath(set, uploadMarkerName);
  const original = await readIfExists(markerPath);
  // A new marker can be taken back only with the permission to delete, so check for that first.
  if (original === undefined) await storage.remove(markerPath);
  const objects = (await readUploadMarker(set))?.objects ?? new Map();
  await writeUploadMarker(set, { state: 'incomplete', objects });
  try {
    await storage.remove(joinPath(set, manifestName));
  } catch (error) {
    await restoreMarker(set, original).catch(() => undefined);
    throw error;
  }
  await removeUpload(set).catch((cause: unknown) => {
    const { code, message } = toBackupError(cause);
    const text = `${set} is no longer a backup, but some of its objects remain. After 24 hours, a scheduled backup or the command-line tool removes them. ${message}`;
    throw new BackupError(code, text, { cause });
  });
}

/**
 * Restores the marker of a set that still has its manifest. If another process deletes the set concurrently, the marker
 * ends up `incomplete`, because a `complete` one without a manifest would be reported as damage.
 */
async function restoreMarker(set: string, original: string | undefined): Promise<void> {
  const storage = storageOf(set);
  const path = joinPath(set, uploadMarkerName);
  if (!(await hasManifestObject(set))) return;
  await (original === undefined ? storage.remove(path) : storage.write(path, original));
  if (!(await hasManifestObject(set))) await writeUploadMarker(set, { state: 'incomplete', objects: new Map() });
}

async function readIfExists(path: string): Promise<string | undefined> {
  try {
    return String(await storageOf(path).read(path, maxMarkerBytes));
  } catch (error) {
    if (toBackupError(error).code === 'fileAccess') return undefined;
    throw error;
  }
}
