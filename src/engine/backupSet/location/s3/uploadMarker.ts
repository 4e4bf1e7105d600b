import { parseJsonObject } from '../../../disk/readJson';
import type { JsonValue } from '../../../model';
import { joinPath, withAsOf } from '../../../storage/address';
import { isStorageFailure, type RequestOptions, type StoredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { isCancelled } from '../../../errors';
import { isObject } from '../../../util/isObject';
import { stringifyJsonInSlices } from '../../../util/json/jsonInSlices';
import { uploadMarkerName } from '../../layout/layout';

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
