import { parseJsonObject } from '../../../disk/readJson';
import { BackupError, isCancelled } from '../../../errors';
import type { JsonValue } from '../../../model';
import { joinPath, withAsOf } from '../../../storage/address';
import { isStorageFailure, type RequestOptions, type StoredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { pathExists } from '../../../storage/storedFiles';
import { isObject } from '../../../util/isObject';
import { stringifyJsonInSlices } from '../../../util/json/jsonInSlices';
import { manifestName, uploadMarkerName } from '../../layout/layout';

/** Size and ETag of an object at a time when its content was known to match the manifest. */
export type RecordedObject = Pick<StoredFile, 'size' | 'version'>;

/**
 * The file in a remote set that shows that this product wrote the set. It is overwritten instead of deleted, so that
 * backups work with credentials that cannot delete.
 */
interface UploadMarker {
  /**
   * `incomplete` while the set is being uploaded or deleted, and `complete` once its manifest is stored. Only an
   * incomplete set without a manifest may be cleaned up.
   */
  state: 'incomplete' | 'complete';
  /** The recorded objects, by their path in the set. */
  objects: ReadonlyMap<string, RecordedObject>;
}

/** Interval at which the marker is rewritten to show that the upload is alive, in milliseconds. */
export const markerRefreshIntervalMs = 10 * 60_000;
const markerKind = 'jetstream-backup-upload';
export const maxMarkerBytes = 64 * 1024 * 1024;

/** @throws BackupError An error of the storage. */
export async function writeUploadMarker(set: string, marker: UploadMarker, options?: RequestOptions): Promise<void> {
  const objects = [...marker.objects].map(([path, { size, version }]) => ({ path, size, etag: version }));
  const parts = stringifyJsonInSlices({ kind: markerKind, set, state: marker.state, objects }, 0);
  let text = '';
  for await (const part of parts) text += part;
  await storageOf(set).write(joinPath(set, uploadMarkerName), text, options);
}

/**
 * Reads the marker of a remote set. Returns undefined if it is missing or damaged, or if it names another address,
 * because another tool copied it here with the set.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`, `cancelled`
 */
export async function readUploadMarker(set: string): Promise<UploadMarker | undefined> {
  const bytes = await storageOf(set)
    .read(joinPath(set, uploadMarkerName), maxMarkerBytes)
    .catch((error: unknown) => {
      if (isStorageFailure(error) || isCancelled(error)) throw error;
      return undefined;
    });
  return bytes && (await parseUploadMarker(set, bytes));
}

/** Parses the contents of a marker like {@link readUploadMarker}. Never throws. */
export async function parseUploadMarker(set: string, bytes: Buffer): Promise<UploadMarker | undefined> {
  const json = await parseJsonObject(bytes, uploadMarkerName).catch(() => undefined);
  if (json?.['kind'] !== markerKind || json['set'] !== withAsOf(set, undefined) || !Array.isArray(json['objects']))
    return undefined;
  const state = json['state'] === 'incomplete' ? 'incomplete' : 'complete';
  return { state, objects: new Map(json['objects'].flatMap(toRecordedObject)) };
}

function toRecordedObject(value: JsonValue): [string, RecordedObject][] {
  const { path, size, etag } = isObject(value) ? value : {};
  const isValid = typeof path === 'string' && typeof size === 'number' && typeof etag === 'string';
  return isValid ? [[path, { size, version: etag }]] : [];
}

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
