import { BackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { pathExists } from '../../../storage/storedFiles';
import { manifestName, uploadMarkerName } from '../../layout/layout';
import { markerRefreshIntervalMs, readUploadMarker, type RecordedObject } from './uploadMarker';
import type { StoredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';

/**
 * Time after which an `incomplete` marker next to a manifest counts as left by an interrupted run, in milliseconds. An
 * upload or a deletion is in that state only for a few requests.
 */
const busyTimeoutMs = 10 * 60_000;

/** The objects of a remote set, and what its upload marker records about them. */
interface UploadState {
  /** `busy` while the set is being uploaded or deleted, and `deleted` if it has no manifest. */
  condition: 'listed' | 'busy' | 'deleted';
  stored: ReadonlyMap<string, StoredFile>;
  /** The objects as they were when their content was known to match the manifest. */
  recorded: ReadonlyMap<string, RecordedObject>;
}

/** @throws BackupError `storageDenied`, `storageUnavailable`, `cancelled` */
export async function readUploadState(set: string, signal?: AbortSignal): Promise<UploadState> {
  // Read the marker first. A deletion removes it last, so the listing shows a deletion that the marker no longer does.
  const marker = await readUploadMarker(set);
  const { files, time } = await storageOf(set).list(set, { recursive: true, signal });
  const stored = new Map(files.map((file) => [file.name, file]));
  const markerAgeMs = time - (stored.get(uploadMarkerName)?.modified ?? 0);
  const isBusy = marker?.state === 'incomplete' && markerAgeMs < busyTimeoutMs;
  const condition = !stored.has(manifestName) ? 'deleted' : isBusy ? 'busy' : 'listed';
  return { condition, stored, recorded: marker?.objects ?? new Map() };
}

/** Returns whether a prefix has an upload or a deletion in progress. Lists only its top level. */
export async function isBeingUploaded(prefix: string): Promise<boolean> {
  const { files, time } = await storageOf(prefix).list(prefix);
  const marker = files.find(({ name }) => name === uploadMarkerName);
  const isRecent = marker !== undefined && time - marker.modified < 2 * markerRefreshIntervalMs;
  return isRecent && (await readUploadMarker(prefix))?.state === 'incomplete';
}

export function isSameObject(a: RecordedObject | undefined, b: RecordedObject | undefined): boolean {
  return a !== undefined && a.size === b?.size && a.version === b.version;
}

/** Returns whether a set exists. Its prefix does not show that, because some stores still list an emptied prefix. */
export async function hasManifestObject(set: string): Promise<boolean> {
  return await pathExists(joinPath(set, manifestName));
}

/** @throws BackupError `changedMeanwhile` if a set has lost its manifest, which a deletion removes first. */
export async function assertHasManifestObject(set: string): Promise<void> {
  if (await hasManifestObject(set)) return;
  const text = `${set} was deleted while it was being read, for example by a prune. Choose another backup.`;
  throw new BackupError('changedMeanwhile', text);
}
