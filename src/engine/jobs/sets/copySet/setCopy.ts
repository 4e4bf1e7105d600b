import { manifestName } from '../../../backupSet/layout/layout';
import { maxConcurrentUploads } from '../../../backupSet/location/s3/setUpload';
import { BackupError } from '../../../errors';
import type { FileTransferOptions } from '../../../storage/storage';
import type { CopiedFile } from '../../../transfer/threads/transferTasks';
import { inParallel } from '../../../util/async/inParallel';
import { Semaphore } from '../../../util/async/semaphore';
import type { OperationContext } from '../../run/operationContext';

/** Total size of the files that are transferred concurrently. A larger file is transferred alone. */
export const maxBytesInFlight = 64 * 1024 * 1024;

/** A copy of a set that is about to be written. */
export interface SetCopy {
  source: string;
  /** Path of the copy. */
  directory: string;
  /** Start time of the backup. */
  started: Date;
  /** The files to copy. The manifest is last, so that an incomplete copy never looks like a set. */
  files: CopiedFile[];
  bytes: number;
  /** Called with the number of bytes copied so far. */
  onProgress: (bytes: number) => void;
  ctx: OperationContext;
}

/** Transfers the files of a copy concurrently, and then the manifest. */
export async function transferFiles(
  { files, onProgress, ctx }: SetCopy,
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
    return semaphore.run(() => transfer(file, { signal: ctx.signal, onProgress: report }), file.size);
  };
  const isManifest = ({ path }: CopiedFile) => path === manifestName;
  await inParallel(
    files.filter((file) => !isManifest(file)),
    maxConcurrentUploads,
    transferWithProgress,
  );
  for (const manifest of files.filter(isManifest)) await transferWithProgress(manifest);
}

export function alreadyExistsError(directory: string): BackupError {
  const text = `${directory} already exists and was not replaced. Choose another location, or rename the backup.`;
  return new BackupError('fileAccess', text);
}
