import { randomBytes } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { formatSetFolderName, partialFolderName } from '../../../backupSet/layout/layout';
import { downloadFile } from '../../../backupSet/location/s3/downloadFile';
import { moveUnlessExists, removeWithEmptyParents } from '../../../backupSet/write/moveIntoPlace';
import { withFileErrors } from '../../../disk/fileError';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import { gitIgnoreName, hideFromGit } from '../../../disk/gitIgnore';
import { claimFolder, ownerFile } from '../../../disk/owner';
import { createPrivateFolder, flush } from '../../../disk/privateFile';
import { removeWithRetry } from '../../../disk/retryWhileFileBusy';
import { BackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { traitsOf } from '../../../storage/traits';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { formatBytes } from '../../../util/text/formatBytes';
import { alreadyExistsError, transferFiles, type SetCopy } from './setCopy';

/**
 * Writes a copy into a temporary folder next to its final path, and renames it.
 *
 * @throws BackupError `archiveMismatch`, `diskFull`, `fileAccess`, `cancelled`, or an error of the source's storage.
 */
export async function copyIntoFolder(copy: SetCopy): Promise<void> {
  const { source, directory, started, bytes } = copy;
  await assertFreeSpace(dirname(dirname(directory)), bytes);
  // Use the timestamp name even for a renamed set, so that the folder is recognized as a partial set.
  const partial = partialFolderName(
    join(dirname(directory), formatSetFolderName(started)),
    randomBytes(4).toString('hex'),
  );
  const topmostCreated = (await createPrivateFolder(partial)) ?? partial;
  try {
    // The copy gets its own `.gitignore`, because that of the source may have been edited or deleted.
    await hideFromGit(partial);
    await flush(join(partial, gitIgnoreName), 'file');
    const files = copy.files.filter(({ path }) => path !== gitIgnoreName);
    const heartbeat = await claimFolder(partial);
    try {
      await (traitsOf(source).isOnDisk ? copyFiles : downloadFiles)({ ...copy, files }, partial);
    } finally {
      await heartbeat.stop();
    }
    await withFileErrors('finish the copy', partial, () => removeWithRetry(join(partial, ownerFile), { force: true }));
    await flush(partial, 'folder');
    if (!(await moveUnlessExists(partial, directory))) throw alreadyExistsError(directory);
    await flush(dirname(directory), 'folder').catch(() => undefined);
  } catch (error) {
    await removeWithEmptyParents(partial, topmostCreated);
    throw error;
  }
}

async function copyFiles({ source, files, onProgress, ctx }: SetCopy, folder: string): Promise<void> {
  const task = { kind: 'copy', stream: basename(source), from: source, to: folder, files } as const;
  await withWorkers(ctx, 'copy', (pool) => pool.run(task, ({ bytes }) => onProgress(bytes), ctx.signal));
}

async function downloadFiles(copy: SetCopy, folder: string): Promise<void> {
  const folders = new Set(copy.files.map(({ path }) => dirname(join(folder, path))));
  for (const each of folders) await createPrivateFolder(each);
  await transferFiles(copy, async (file, options) => {
    await downloadFile({ ...file, path: joinPath(copy.source, file.path) }, join(folder, file.path), options);
    await flush(join(folder, file.path), 'file');
  });
  for (const each of folders) await flush(each, 'folder');
}

async function assertFreeSpace(target: string, bytes: number): Promise<void> {
  const free = await readFreeDiskBytes(target);
  if (free >= bytes) return;
  const text = `Not enough disk space: the backup needs ${formatBytes(bytes)}, but ${target} has only ${formatBytes(free)} free.`;
  throw new BackupError('diskFull', `${text} Free some space or choose another folder, then try again.`);
}
