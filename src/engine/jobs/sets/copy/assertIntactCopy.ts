import { checkFiles } from '../../../backupSet/manifest/checkFiles';
import { manifestVersionOf } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { downloadArchive } from '../../../backupSet/remote/downloadArchive';
import { ignoreUnreadable } from '../../../catalog/catalogFolder';
import { hashFile } from '../../../disk/hashFile';
import { BackupError } from '../../../errors';
import { isRemote, joinPath } from '../../../storage/address';
import type { CopiedFile } from '../../../transfer/threads/transferTasks';
import { inParallel } from '../../../util/inParallel';
import type { SetCopy } from './setCopy';

/**
 * Reads every file of an existing copy, and compares it with the source's manifest or else with the source's file.
 *
 * @throws BackupError `fileAccess` if they differ; `cancelled`, or an error of the storage.
 */
export async function assertIntactCopy({ source, directory, files, ctx }: SetCopy): Promise<void> {
  const { signal } = ctx;
  const hashed = await inParallel(files, 8, async (file) => {
    return { ...file, sha256: file.sha256 ?? (await hashSourceFile(source, file, signal)) };
  });
  const [difference] = await checkFiles(directory, { files: hashed }, { signal });
  if (difference === undefined) return;
  const cause = (await isStandaloneCopy(directory, source))
    ? 'as a standalone copy of the set, which has other files.'
    : `but is not an intact copy of the set. ${difference.problem.message}`;
  const text = `${directory} already exists, ${cause} Move or delete that folder, then copy again.`;
  throw new BackupError('fileAccess', text, { cause: difference.problem });
}

/** Returns whether a folder holds the source's backup in the form that `copyStandaloneSet` writes. */
async function isStandaloneCopy(directory: string, source: string): Promise<boolean> {
  const [copy, original] = await Promise.all(
    [directory, source].map((set) => readManifest(set).catch(ignoreUnreadable)),
  );
  if (copy === undefined || original === undefined) return false;
  return copy.started === original.started && manifestVersionOf(copy) === 1 && manifestVersionOf(original) > 1;
}

async function hashSourceFile(set: string, { path: name, size }: CopiedFile, signal: AbortSignal): Promise<string> {
  const path = joinPath(set, name);
  if (!isRemote(path)) return await hashFile(path, signal);
  const copy = await downloadArchive({ path, size }, { signal });
  await copy.remove();
  return copy.sha256;
}
