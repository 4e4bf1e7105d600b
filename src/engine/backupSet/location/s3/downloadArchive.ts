import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { readFileIdentity, type FileIdentity } from '../../../disk/archiveFile';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import { createTemporaryFile, type TemporaryEntry } from '../../../disk/temporary/temporaryFolder';
import { temporaryFolderVariable } from '../../../disk/temporaryPath';
import { BackupError, toBackupError, toPlainError } from '../../../errors';
import type { ArchiveSummary, JsonObject, StreamConfig } from '../../../model';
import { parentOf } from '../../../storage/address';
import type { FileTransferOptions, TransferredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { throwIfAborted } from '../../../util/async/abort';
import { formatBytes } from '../../../util/text/formatBytes';
import { listPossibleSets } from '../../layout/layout';
import { downloadFile, type RemoteFile } from './downloadFile';
import { assertHasManifestObject } from './readUploadState';

/** A local copy of a remote archive, in a private temporary folder. */
export interface DownloadedArchive extends Omit<TransferredFile, 'sha256'>, TemporaryEntry {
  /** Undefined for a combined archive. */
  sha256: string | undefined;
  identity: FileIdentity;
  /**
   * Present if the copy is an increment that was combined with its ancestors. `summary` is the result of verifying it for a
   * restore with the configuration `sent`.
   */
  combined?: { state: JsonObject; summary: ArchiveSummary; sent: StreamConfig };
}

/**
 * Downloads an archive and checks its size and SHA-256. The caller removes the copy. It is removed at the latest when
 * the process exits.
 *
 * @throws BackupError `archiveMismatch` or `archiveTruncated` if two downloads agree on other content; `fileAccess` only
 * if the object is missing; `changedMeanwhile` if its set was deleted; `storageUnavailable`, `storageDenied`, `diskFull`,
 * `cancelled`
 */
export async function downloadArchive(
  archive: RemoteFile,
  options: FileTransferOptions = {},
): Promise<DownloadedArchive & TransferredFile> {
  throwIfAborted(options.signal, `The download of ${archive.path}`);
  let file: TemporaryEntry | undefined;
  try {
    file = await createTemporaryFile('download', `download ${archive.path}`);
    const copy = await downloadFile(archive, file.path, options);
    return { ...file, ...copy, identity: await readFileIdentity(file.path) };
  } catch (error) {
    await file?.remove();
    throw await classifyFailure(archive, toBackupError(error));
  }
}

/**
 * Checks that the temporary folder has space for downloads.
 *
 * @throws BackupError `diskFull`, `fileAccess`
 */
export async function assertDownloadSpace(bytes: number): Promise<void> {
  const freeBytes = bytes === 0 ? 0 : await readFreeDiskBytes(tmpdir());
  if (bytes <= freeBytes) return;
  const text =
    `Not enough disk space: downloading the backup needs ${formatBytes(bytes)}, but ${tmpdir()} has only ` +
    `${formatBytes(freeBytes)} free. Free some space, choose fewer streams, or set the variable TMPDIR ` +
    '(TEMP on Windows) to a folder on another disk.';
  throw new BackupError('diskFull', text);
}

/** Keeps `fileAccess`, which a verification reports as damage, only for an object that is missing from its backup. */
async function classifyFailure({ path, sha256 }: RemoteFile, error: BackupError): Promise<BackupError> {
  if (error.code !== 'fileAccess') return error;
  if ((await storageOf(path).stat(path)) !== undefined) {
    const text = existsSync(tmpdir())
      ? error.message
      : `Could not download ${path}: the temporary folder ${tmpdir()} does not exist. Set ${temporaryFolderVariable} to an existing, writable folder.`;
    return new BackupError('storageUnavailable', text, { cause: error });
  }
  const set = listPossibleSets(parentOf(path)).slice(1).at(-1);
  if (sha256 !== undefined && set !== undefined) await assertHasManifestObject(set);
  return error;
}

/** Replaces the path of a temporary copy in an error with the address of its original. */
export function withAddress(error: BackupError, copyPath: string, address: string): BackupError {
  if (!error.message.includes(copyPath)) return error;
  const message = error.message.replaceAll(copyPath, () => address);
  return new BackupError(error.code, message, {
    ...toPlainError(error),
    cause: error.cause,
    path: error.path?.replace(copyPath, () => address) ?? address,
  });
}
