import { isConvertedText } from '../../../disk/sha256OfText';
import { removeWithRetry } from '../../../disk/retryWhileFileBusy';
import type { FileTransferOptions, TransferredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { hashMismatchError, sizeMismatchError } from '../../layout/mismatchErrors';
import { fetchConfirmed } from './fetchConfirmed';

/** A file of a backup in object storage. */
export interface RemoteFile {
  /** Address of the object. */
  path: string;
  size: number;
  /** SHA-256 from the manifest. Undefined if no manifest lists the file. */
  sha256?: string | undefined;
}

/**
 * Downloads a file and checks it against the manifest. A file without a hash is downloaded twice, to detect corruption
 * in transit.
 *
 * @param localFile Path of the copy. If it ends in `.json`, a converted encoding or line ending is accepted.
 * @throws BackupError `archiveMismatch` or `archiveTruncated` if two downloads agree on other content; an error of the
 * storage.
 */
export async function downloadFile(
  { path, size, sha256 }: RemoteFile,
  localFile: string,
  options: FileTransferOptions,
): Promise<TransferredFile> {
  const download = async () => {
    await removeWithRetry(localFile, { force: true });
    return await storageOf(path).download(path, localFile, options);
  };
  const copy = await fetchConfirmed(path, download, (fetched) => fetched.sha256 === sha256);
  if (sha256 === undefined || copy.sha256 === sha256 || (await isConvertedText(localFile, { size, sha256 })))
    return copy;
  throw copy.size === size ? hashMismatchError(path) : sizeMismatchError(path, copy.size, size);
}
