import { basename } from 'node:path';
import { sha256Of } from '../../../disk/privateFile';
import { isConvertedContent, maxConvertedBytesOf } from '../../../disk/sha256OfText';
import { BackupError, toBackupError } from '../../../errors';
import { joinPath, resolvePath } from '../../../storage/address';
import { storageOf } from '../../../storage/storageOf';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { isSetFolderName, listPossibleSets, manifestName, uploadMarkerName } from '../../layout/layout';
import { isStreamFolder, resemblesSet } from '../../layout/listFolder';
import { hashMismatchError, sizeMismatchError } from '../../layout/mismatchErrors';
import type { Manifest, ManifestFileEntry } from '../../manifest/manifest';
import type { FileStates, Location, Rehash, RehashResult, SetPresence, SurveyOptions } from '../location';
import { removeAbandonedUploads } from './abandonedUploads';
import { downloadFiles, openDownloads, uploadCopy } from './copyObjects';
import { assertDownloadSpace, downloadArchive } from './downloadArchive';
import { fetchConfirmed } from './fetchConfirmed';
import { listPrefixes } from './listPrefixes';
import { removeRemoteSet } from './removeRemoteSet';
import {
  assertHasManifestObject,
  hasManifestObject,
  isBeingUploaded,
  isSameObject,
  readUploadMarker,
  readUploadState,
  writeUploadMarker,
} from './uploadMarker';
import { createRemoteSet } from './writeRemoteSet';

/** Size above which files are downloaded one at a time, so that the temporary folder holds only one large archive. */
const maxConcurrentFileBytes = 16 * 1024 * 1024;

/**
 * Sets in object storage. A bucket has neither locks nor atomic renames, so a reader can find a set that is only partly
 * there. The manifest is therefore stored last and deleted first, and a marker records whether the set was complete.
 */
export const s3Location: Location = {
  createSet: createRemoteSet,
  surveySets,
  hasSet: hasManifestObject,
  isBeingWritten: isBeingUploaded,
  mayBeUnfinishedSet(listing) {
    if (isStreamFolder(listing)) return false;
    if (isSetFolderName(basename(listing.path)) || listing.files.includes(uploadMarkerName)) return true;
    // A shared bucket may have unrelated prefixes named `data` and `config` next to the folders of contexts.
    return resemblesSet(listing) && listing.folders.length === 2;
  },
  // The upload may have finished since the listing.
  hasLostManifest: async (set) =>
    (await readUploadMarker(set))?.state === 'complete' && !(await hasManifestObject(set)),
  assertNotUnfinished,
  lockForReading: () => Promise.resolve(() => Promise.resolve()),
  assertNotDeleted: assertHasManifestObject,
  readFileStates,
  async *scanSets(contextFolder, names, options) {
    for await (const { filesByName } of listPrefixes(contextFolder, names, options)) yield filesByName;
  },
  // An object's time is that of its upload, so an object is tested by the ETag in the marker.
  async readWriteRecord(set, files) {
    const marker = await readUploadMarker(set);
    const isModified = (path: string) =>
      files.has(path) && files.get(path)?.version !== marker?.objects.get(path)?.version;
    return { isModified, isSettled: marker?.state === 'complete' };
  },
  modifiedReason: 'Copied or replaced by another tool, and not verified since.',
  async checkFile(set, file, { signal, onRead }) {
    await checkObject(joinPath(set, file.path), file, signal);
    onRead?.(file.size);
  },
  async startVerification(set, manifest) {
    const states = await readFileStates(set);
    return () => recordObjectVersions(set, manifest, states);
  },
  isTaken: hasManifestObject,
  writeCopy: uploadCopy,
  assertCopyable(set, added) {
    // On Windows, a backslash in the key of an object could lead out of the copy's folder.
    const unsafePath = added.find((path) => path.includes('\\'));
    if (unsafePath !== undefined) {
      const text = `${joinPath(set, unsafePath)} was added after the backup and has a backslash in its name. Delete it, then copy again.`;
      throw new BackupError('fileAccess', text);
    }
  },
  exportFiles: downloadFiles,
  openLocalFiles: openDownloads,
  async hashFile(set, { path, size }, signal) {
    const copy = await downloadArchive({ path: joinPath(set, path), size }, { signal });
    await copy.remove();
    return copy.sha256;
  },
  createCatalogFolder: () => Promise.resolve(),
  lockForPruning: () => Promise.resolve(() => Promise.resolve()),
  rehashFiles: (set, rehash) =>
    rehashObjects(set, rehash).catch((error: unknown) => {
      if (toBackupError(error).code !== 'changedMeanwhile') throw error;
      // Another process has deleted the set, which the check before each removal reports.
      return { problems: [] };
    }),
  async findRemovalObstacle(set, isAsWritten) {
    const isBusy = !isAsWritten && (await readUploadState(set)).condition === 'busy';
    return isBusy ? 'Another process is uploading or deleting it.' : undefined;
  },
  isChangeableSet: hasManifestObject,
  deleteSet: (set, _, unlist) => removeRemoteSet(resolvePath(set), unlist),
  removeLeftovers: removeAbandonedUploads,
};

async function surveySets(
  contextFolder: string,
  names: readonly string[],
  { signal, isKnown = () => false }: SurveyOptions,
): Promise<Map<string, SetPresence>> {
  // A lifecycle rule removes the oldest sets without updating any index, and some stores keep listing their prefixes.
  const [oldest] = names.filter(isKnown).sort();
  const isRequired = (name: string) => name === oldest || !isKnown(name);
  const found = new Map<string, SetPresence>();
  for await (const { filesByName } of listPrefixes(contextFolder, names, { signal, isRequired })) {
    for (const [name, files] of filesByName) {
      const manifestVersion = files.get(manifestName)?.version;
      found.set(name, manifestVersion !== undefined ? { manifestVersion } : files.size > 0 ? 'noManifest' : 'empty');
    }
  }
  return found;
}

async function assertNotUnfinished(folder: string): Promise<void> {
  const set = listPossibleSets(folder).find((path) => isSetFolderName(basename(path)));
  if (set === undefined || (await hasManifestObject(set))) return;
  if ((await readUploadMarker(set))?.state !== 'incomplete') return;
  const text = `${set} is not a complete backup set: its upload or deletion is in progress or was interrupted. Choose another backup.`;
  throw new BackupError('notABackup', text);
}

async function readFileStates(set: string): Promise<FileStates> {
  const { files } = await storageOf(set).list(set, { recursive: true });
  return new Map(await mapYielding(files, (file) => [file.name, file] as const));
}

/** Maximum size of an archive that is hashed in memory instead of being downloaded to disk. */
const maxInMemoryBytes = 1024 * 1024;

/**
 * Compares an object with its entry in the manifest.
 *
 * @throws BackupError `archiveMismatch`, `archiveTruncated`, `fileAccess`, or an error of {@link downloadArchive}
 */
async function checkObject(path: string, listed: ManifestFileEntry, signal?: AbortSignal): Promise<void> {
  const isJson = path.endsWith('.json');
  if (isJson || listed.size <= maxInMemoryBytes) {
    return await checkInMemory(path, listed, isJson, signal).catch(async (error: unknown) => {
      if (toBackupError(error).code === 'limitExceeded') await assertSize(path, listed, signal);
      throw error;
    });
  }
  await assertSize(path, listed, signal);
  await assertDownloadSpace(listed.size);
  await (await downloadArchive({ ...listed, path }, { signal })).remove();
}

async function checkInMemory(
  path: string,
  listed: ManifestFileEntry,
  isJson: boolean,
  signal: AbortSignal | undefined,
): Promise<void> {
  const read = async () => {
    const bytes = await storageOf(path).read(path, maxConvertedBytesOf(listed.size), { signal });
    const sha256 = sha256Of(bytes);
    const isIntact = sha256 === listed.sha256 || (isJson && isConvertedContent(bytes, listed.sha256));
    return { size: bytes.length, sha256, isIntact };
  };
  const { size, isIntact } = await fetchConfirmed(path, read, (fetched) => fetched.isIntact);
  if (!isIntact) throw size === listed.size ? hashMismatchError(path) : sizeMismatchError(path, size, listed.size);
}

async function assertSize(path: string, listed: ManifestFileEntry, signal: AbortSignal | undefined): Promise<void> {
  const found = await storageOf(path).stat(path, { signal });
  if (found !== undefined && found.size !== listed.size) throw sizeMismatchError(path, found.size, listed.size);
}

/** Downloads and hashes objects, and records the ETags of those that match the manifest. */
async function rehashObjects(set: string, { manifest, files, check, signal }: Rehash): Promise<RehashResult> {
  const { stored, recorded } = await readUploadState(set, signal);
  const problems = await check(files.filter(({ size }) => size <= maxConcurrentFileBytes));
  for (const file of files.filter(({ size }) => size > maxConcurrentFileBytes)) problems.push(...(await check([file])));
  const hashed = new Set(files.map(({ path }) => path));
  const failed = new Set(problems.map(({ path }) => path));
  const intact = new Map(
    [...stored].filter(([path, state]) =>
      hashed.has(path) ? !failed.has(path) : isSameObject(state, recorded.get(path)),
    ),
  );
  await recordObjectVersions(set, manifest, intact);
  return { problems, intact };
}

/**
 * Records the ETags of a remote set whose files all match the manifest, so that later checks need no download. Never
 * throws, because the credentials may be read-only.
 *
 * @param states The states from before the files were read. An object that was replaced since then stays unverified.
 * @returns The error if the record could not be written.
 */
async function recordObjectVersions(set: string, { files }: Manifest, states: FileStates): Promise<unknown> {
  const objects = new Map(
    files.flatMap(({ path }) => {
      const state = states.get(path);
      return state === undefined ? [] : [[path, state] as const];
    }),
  );
  try {
    const { condition, recorded } = await readUploadState(set);
    if (condition !== 'listed' || [...objects].every(([path, state]) => isSameObject(state, recorded.get(path))))
      return undefined;
    await writeUploadMarker(set, { state: 'complete', objects });
    // After a concurrent deletion, a complete marker would make the prefix look like a damaged set.
    if (!(await hasManifestObject(set))) await writeUploadMarker(set, { state: 'incomplete', objects });
    return undefined;
  } catch (error) {
    return error;
  }
}
