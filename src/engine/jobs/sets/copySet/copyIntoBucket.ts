import { randomUUID } from 'node:crypto';
import { extname, join } from 'node:path';
import { assertCopyMatches } from '../../../backupSet/check/assertCopyMatches';
import { manifestName } from '../../../backupSet/layout/layout';
import { assertDownloadSpace } from '../../../backupSet/location/s3/downloadArchive';
import { downloadFile } from '../../../backupSet/location/s3/downloadFile';
import { SetUpload } from '../../../backupSet/location/s3/setUpload';
import { assertInsideFolder } from '../../../disk/assertInsideFolder';
import { removeWithRetry } from '../../../disk/retryWhileFileBusy';
import { createTemporaryFolder } from '../../../disk/temporary/temporaryFolder';
import { joinPath } from '../../../storage/address';
import type { FileTransferOptions } from '../../../storage/storage';
import { traitsOf } from '../../../storage/traits';
import type { CopiedFile } from '../../../transfer/threads/transferTasks';
import { maxBytesInFlight, transferFiles, type SetCopy } from './setCopy';

/**
 * Uploads a copy to a prefix that the caller has claimed. After a failure, the uploaded objects remain until a retry
 * overwrites them or they count as abandoned, because another process may be copying the same set.
 *
 * @throws BackupError `archiveMismatch`, `diskFull`, `fileAccess`, `cancelled`, or an error of the storage.
 */
export async function copyIntoBucket(copy: SetCopy): Promise<void> {
  const { source, directory, files, bytes } = copy;
  const { signal } = copy.ctx;
  const { isOnDisk } = traitsOf(source);
  if (!isOnDisk)
    await assertDownloadSpace(files.reduce((max, { size }) => Math.max(max, size), Math.min(bytes, maxBytesInFlight)));
  const upload = new SetUpload(directory);
  const scratch = isOnDisk ? undefined : await createTemporaryFolder('upload', `copy ${source}`);
  const uploadFile = async (localFile: string, file: CopiedFile, options: FileTransferOptions) => {
    if (file.path === manifestName) return await upload.commit(localFile, { signal });
    const { sha256 } = await upload.put(localFile, file.path, options);
    await assertCopyMatches(joinPath(source, file.path), file, { path: localFile, sha256 });
  };
  try {
    await upload.start({ signal });
    await transferFiles(copy, async (file, options) => {
      if (scratch === undefined) {
        await assertInsideFolder(source, join(source, file.path));
        return await uploadFile(join(source, file.path), file, options);
      }
      const localFile = join(scratch.path, randomUUID() + extname(file.path));
      await downloadFile({ ...file, path: joinPath(source, file.path) }, localFile, { signal });
      await uploadFile(localFile, file, options);
      await removeWithRetry(localFile, { force: true });
    });
  } finally {
    await Promise.all([upload.close(), scratch?.remove()]);
  }
}
