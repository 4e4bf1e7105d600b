import { isCancelled, toBackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { type FolderRemoval, type RequestOptions } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { inParallel } from '../../../util/async/inParallel';
import { claimNamePrefix, manifestName, uploadMarkerName } from '../../layout/layout';
import { type FileStates, type Leftover, type SurveyOptions } from '../location';
import { listPrefixes } from './listPrefixes';
import { readUploadMarker } from './uploadMarker';

/** Time without any write after which an upload counts as abandoned, in milliseconds. */
const abandonedAfterMs = 24 * 60 * 60_000;
/** Time limit for the cleanup after a failed or canceled run, in milliseconds. A later run removes the rest. */
const cleanUpTimeoutMs = 5000;
const maxConcurrentRequests = 16;

/** Removes the prefixes that {@link findAbandonedUploads} returns, and stops at the first failure. Never throws. */
export async function* removeAbandonedUploads(
  contextFolder: string,
  { signal, ...options }: SurveyOptions,
): AsyncGenerator<Leftover, void> {
  // If the store is failing, the operation that follows reports that.
  for (const path of await findAbandonedUploads(contextFolder, { ...options, signal }).catch(() => [])) {
    try {
      // A copy can have resumed the upload while earlier prefixes were being removed.
      if (!(await isAbandonedUpload(path, { signal }))) continue;
      yield { path, ...(await removeUpload(path, { signal })) };
    } catch (error) {
      // Credentials that cannot delete are a deliberate choice. A prune with other credentials removes the prefix.
      if (toBackupError(error).code !== 'storageDenied' && !isCancelled(error)) yield { path, error };
      return;
    }
  }
}

/**
 * Returns the prefixes in a context's folder that an interrupted upload or deletion left behind. Such a prefix has our
 * marker or nothing but claims, no manifest, and no write for 24 hours by the store's clock. Any other prefix without a
 * manifest may be a set that another machine or tool is still writing.
 *
 * @throws BackupError An error of the storage.
 */
export async function findAbandonedUploads(
  contextFolder: string,
  { signal, isKnown }: SurveyOptions = {},
): Promise<string[]> {
  const { folders } = await storageOf(contextFolder).list(contextFolder, { signal });
  const candidates = new Set(folders.filter((name) => !name.startsWith('.') && isKnown?.(name) !== true));
  for await (const { filesByName, time } of listPrefixes(contextFolder, [...candidates], { signal })) {
    for (const [name, files] of filesByName)
      if (files.size === 0 || !isIdleWithoutManifest(files, time)) candidates.delete(name);
  }
  const prefixes = [...candidates].map((name) => joinPath(contextFolder, name));
  const verdicts = await inParallel(prefixes, maxConcurrentRequests, (prefix) => isAbandonedUpload(prefix, { signal }));
  return prefixes.filter((_, index) => verdicts[index]);
}

/** Checks one prefix like {@link findAbandonedUploads}. */
async function isAbandonedUpload(prefix: string, options?: RequestOptions): Promise<boolean> {
  const storage = storageOf(prefix);
  if ((await storage.stat(joinPath(prefix, manifestName), options)) !== undefined) return false;
  const marker = await readUploadMarker(prefix);
  if (marker === undefined ? !(await hasOnlyClaims(prefix, options)) : marker.state !== 'incomplete') return false;
  const { files, time } = await storage.list(prefix, { ...options, recursive: true });
  return isIdleWithoutManifest(new Map(files.map((file) => [file.name, file])), time);
}

function isIdleWithoutManifest(files: FileStates, time: number): boolean {
  return !files.has(manifestName) && [...files.values()].every(({ modified }) => time - modified >= abandonedAfterMs);
}

/** Returns whether a prefix has only the claims of copies, which write them before the marker. */
async function hasOnlyClaims(prefix: string, options?: RequestOptions): Promise<boolean> {
  const { files, folders } = await storageOf(prefix).list(prefix, options);
  return folders.length === 0 && files.length > 0 && files.every(({ name }) => name.startsWith(claimNamePrefix));
}

/**
 * Removes the objects of a prefix that has no manifest. The marker goes last, so that a later run can finish the job.
 *
 * @throws BackupError An error of the storage.
 */
async function removeUpload(prefix: string, options?: RequestOptions): Promise<FolderRemoval> {
  const storage = storageOf(prefix);
  const { files } = await storage.list(prefix, { ...options, recursive: true });
  await storage.removeAll(
    prefix,
    files.map(({ name }) => name).filter((name) => name !== uploadMarkerName),
    options,
  );
  return await storage.removeFolder(prefix, options);
}

/** Removes what a failed run of this process has uploaded, as far as the store allows. Never throws. */
export async function removeUnfinishedUpload(prefix: string): Promise<void> {
  const options = { signal: AbortSignal.timeout(cleanUpTimeoutMs) };
  // If the manifest may exist and cannot be removed, keep its objects.
  await storageOf(prefix)
    .remove(joinPath(prefix, manifestName), options)
    .then(() => removeUpload(prefix, options))
    .catch(() => undefined);
}
