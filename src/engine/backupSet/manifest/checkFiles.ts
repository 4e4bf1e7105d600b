import { sha256Of } from '../../disk/privateFile';
import { toBackupError, type BackupError, type ErrorCode } from '../../errors';
import { storageOf } from '../../storage/storageOf';
import { inParallel } from '../../util/async/inParallel';
import { hashFile } from '../../disk/hashFile';
import { assertInsideFolder } from '../../disk/assertInsideFolder';
import { isConvertedContent, isConvertedText, maxConvertedBytesOf } from '../../disk/sha256OfText';
import { statRegularFile } from '../../disk/readJson';
import { withFileErrors } from '../../disk/fileError';
import { assertDownloadSpace, downloadArchive } from '../remote/downloadArchive';
import { fetchConfirmed } from '../remote/fetchConfirmed';
import { collapseMissingFiles } from './collapseMissingFiles';
import type { Manifest, ManifestFileEntry } from './manifest';
import { isRemote, joinPath } from '../../storage/address';
import { toFileProblem } from '../layout/storedFiles';
import { assertNotDeleted } from '../remote/remoteSetState';
import { hashMismatchError, sizeMismatchError } from '../layout/mismatchErrors';

/** Maximum size of an archive that is hashed in memory instead of being downloaded to disk. */
const maxInMemoryBytes = 1024 * 1024;

/** Codes of the errors that end a check, because they are not the problem of a file. */
const fatalCodes: readonly ErrorCode[] = ['cancelled', 'outOfResources', 'diskFull', 'changedMeanwhile'];

interface CheckFilesOptions {
  /**
   * Filter that selects the files to check. Default: all files. Prefer checking archives in a worker, which verifies
   * their contents while hashing them.
   */
  only?: (file: ManifestFileEntry) => boolean;
  signal?: AbortSignal;
  /** Called with the size of each chunk that was hashed. */
  onRead?: (bytes: number) => void;
}

/** A file of a set that does not match the manifest. */
export interface FileProblem {
  /** Path as it appears in the manifest. */
  path: string;
  problem: BackupError;
}

/**
 * Compares a set's files with the sizes and SHA-256 of its manifest, in the manifest's order. A JSON file matches even
 * if its encoding or line endings were converted.
 *
 * @throws BackupError with one of {@link fatalCodes}, or a failure of the store.
 */
export async function checkFiles(
  set: string,
  manifest: { files: readonly ManifestFileEntry[]; streams?: Manifest['streams'] },
  options: CheckFilesOptions = {},
): Promise<FileProblem[]> {
  const selected = manifest.files.filter(options.only ?? (() => true));
  const { files, summary } = await collapseMissingFiles(set, manifest, selected);
  const problems = await inParallel(files, 8, async (file): Promise<FileProblem[]> => {
    try {
      await checkFile(set, file, options);
      return [];
    } catch (error) {
      if (fatalCodes.includes(toBackupError(error).code)) throw error;
      return [{ path: file.path, problem: toFileProblem(error) }];
    }
  });
  const found = [...summary, ...problems.flat()];
  if (found.length > 0) await assertNotDeleted(set);
  return found;
}

async function checkFile(
  set: string,
  { path, size, sha256 }: ManifestFileEntry,
  { signal, onRead }: CheckFilesOptions,
): Promise<void> {
  const file = joinPath(set, path);
  if (isRemote(file)) {
    await checkRemoteFile(file, { path, size, sha256 }, signal);
    return onRead?.(size);
  }
  await assertInsideFolder(set, file);
  const found = await withFileErrors('read the file', file, () => statRegularFile(file));
  if (found.size !== size) {
    if (await isConvertedText(file, { size, sha256 })) return onRead?.(size);
    throw sizeMismatchError(file, found.size, size);
  }
  if ((await hashFile(file, signal, onRead)) !== sha256 && !(await isConvertedText(file, { size, sha256 })))
    throw hashMismatchError(file);
}

/**
 * Compares an object with its entry in the manifest.
 *
 * @throws BackupError `archiveMismatch`, `archiveTruncated`, `fileAccess`, or an error of {@link downloadArchive}
 */
async function checkRemoteFile(path: string, listed: ManifestFileEntry, signal?: AbortSignal): Promise<void> {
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
