/** Copies of sets into and out of object storage. */
import { randomBytes, randomUUID } from 'node:crypto';
import { dirname, extname, join } from 'node:path';
import { createPrivateFolder, flush, sha256Of } from '../../../disk/privateFile';
import { removeWithRetry } from '../../../disk/retryWhileFileBusy';
import { createTemporaryFolder } from '../../../disk/temporary/temporaryFolder';
import { BackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import type { FileTransferOptions } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { inParallel } from '../../../util/async/inParallel';
import { Semaphore } from '../../../util/async/semaphore';
import { claimNamePrefix, manifestName } from '../../layout/layout';
import { assertCopyMatches } from '../../layout/mismatchErrors';
import type { CopiedFile, LocalFiles, SetCopy } from '../location';
import { assertDownloadSpace, downloadFile } from './downloadArchive';
import { maxConcurrentUploads, SetUpload } from './setUpload';
import { readUploadMarker } from './uploadMarker';

/** Total size of the files that are transferred concurrently. A larger file is transferred alone. */
const maxBytesInFlight = 64 * 1024 * 1024;
/** Limit for the files that all concurrent copies transfer together, so that each gets its share of a slow network. */
const fileSlots = new Semaphore(2 * maxConcurrentUploads);

/**
 * Claims a prefix and uploads a copy to it. After a failure, the uploaded objects remain until a retry overwrites them or
 * they count as abandoned, because another process may be copying the same set.
 */
export async function uploadCopy(copy: SetCopy): Promise<boolean> {
  const { source, sourceLocation, directory, order, signal } = copy;
  if (!(await claimPrefix(copy))) return false;
  const localFiles = await sourceLocation.openLocalFiles(copy);
  const upload = new SetUpload(directory);
  const uploadFile = async (localFile: string, file: CopiedFile, options: FileTransferOptions) => {
    if (file.path === manifestName) {
      await order.awaitOlderFiles();
      return await upload.commit(localFile, { signal }, order.list);
    }
    const { sha256 } = await upload.put(localFile, file.path, options);
    await assertCopyMatches(joinPath(source, file.path), file, { path: localFile, sha256 });
  };
  try {
    await upload.start({ signal });
    await transferFiles(copy, (file, options) => localFiles.use(file, (path) => uploadFile(path, file, options)));
    return true;
  } finally {
    await Promise.all([upload.close(), localFiles.close()]);
  }
}

/** Downloads each file when it is used, so that the temporary folder holds only the files in flight. */
export async function openDownloads({ source, files, bytes, signal }: SetCopy): Promise<LocalFiles> {
  await assertDownloadSpace(files.reduce((max, { size }) => Math.max(max, size), Math.min(bytes, maxBytesInFlight)));
  const scratch = await createTemporaryFolder('upload', `copy ${source}`);
  return {
    async use(file, body) {
      const localFile = join(scratch.path, randomUUID() + extname(file.path));
      await downloadFile({ ...file, path: joinPath(source, file.path) }, localFile, { signal });
      await body(localFile);
      await removeWithRetry(localFile, { force: true });
    },
    close: () => scratch.remove(),
  };
}

export async function downloadFiles(copy: SetCopy, folder: string): Promise<void> {
  const folders = new Set(copy.files.map(({ path }) => dirname(join(folder, path))));
  for (const each of folders) await createPrivateFolder(each);
  await transferFiles(copy, async (file, options) => {
    await downloadFile({ ...file, path: joinPath(copy.source, file.path) }, join(folder, file.path), options);
    await flush(join(folder, file.path), 'file');
  });
  for (const each of folders) await flush(each, 'folder');
}

/** Transfers the files of a copy concurrently, and then the manifest. */
async function transferFiles(
  { files, onProgress, signal }: SetCopy,
  transfer: (file: CopiedFile, options: FileTransferOptions) => Promise<void>,
): Promise<void> {
  const semaphore = new Semaphore(maxBytesInFlight);
  let totalBytes = 0;
  const transferWithProgress = (file: CopiedFile) => {
    let fileBytes = 0;
    const report = (bytes: number) => {
      totalBytes += bytes - fileBytes;
      fileBytes = bytes;
      onProgress(totalBytes);
    };
    return transfer(file, { signal, onProgress: report });
  };
  const isManifest = ({ path }: CopiedFile) => path === manifestName;
  await inParallel(
    files.filter((file) => !isManifest(file)),
    maxConcurrentUploads,
    (file) => semaphore.run(() => fileSlots.run(() => transferWithProgress(file)), file.size),
  );
  // The manifest occupies no slot, because it waits for the files of older copies.
  for (const manifest of files.filter(isManifest)) await transferWithProgress(manifest);
}

/**
 * Reserves the prefix of a copy in object storage, without locks or conditional writes. Each copy first writes its own
 * claim and then lists the prefix, so at least one of two concurrent copies finds the other before it overwrites
 * anything. Copies of the same set may proceed together, because they write the same bytes. A claim stays until its
 * prefix is removed, because the credentials may be unable to delete.
 *
 * @returns False if the prefix has become a complete set.
 * @throws BackupError `fileAccess` if another tool or the copy of another set uses the prefix; an error of the storage.
 */
async function claimPrefix({ directory, started, files, signal }: SetCopy): Promise<boolean> {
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
