import { createHash } from 'node:crypto';
import { lstatSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checkFiles } from '../backupSet/check/checkFiles';
import type { ManifestFileEntry } from '../backupSet/manifest/manifest';
import { toPlainError } from '../errors';
import type { TransferProgress } from '../progress';
import { throwIfAborted } from '../util/async/abort';
import { mapYielding } from '../util/async/eventLoopYielder';
import type { HashTask, HashTaskResult } from './threads/transferTasks';

const maxQuickCheckBytes = 256 * 1024;

/**
 * Compares files of a set with the sizes and hashes in its manifest, in the calling thread.
 *
 * @throws BackupError `cancelled`
 */
export async function transferHash(
  { stream, set, files }: HashTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<HashTaskResult> {
  const total = files.reduce((sum, { size }) => sum + size, 0);
  let bytes = 0;
  const onRead = (count: number) => {
    bytes += count;
    emit({ stream, phase: 'verify', bytes, total, archiveBytes: bytes, chunks: 0 });
  };
  const isIntact = createQuickCheck(set);
  const remaining: ManifestFileEntry[] = [];
  await mapYielding(files, (file) => {
    throwIfAborted(signal, 'The verification');
    if (isIntact(file)) onRead(file.size);
    else remaining.push(file);
  });
  const problems = await checkFiles(set, { files: remaining }, { signal, onRead });
  return problems.map(({ path, problem }) => ({ path, error: toPlainError(problem) }));
}

/**
 * Returns a test that confirms a small, intact file with blocking calls, which avoid the thread pool and a read stream. Any
 * other file, and any behind a link, is left to that check.
 */
function createQuickCheck(set: string): (file: ManifestFileEntry) => boolean {
  const plainFolders = new Set(['.']);
  const isPlainFolder = (path: string): boolean => {
    if (!plainFolders.has(path) && isPlainFolder(dirname(path)) && lstatSync(join(set, path)).isDirectory())
      plainFolders.add(path);
    return plainFolders.has(path);
  };
  return ({ path, size, sha256 }) => {
    try {
      const found = size <= maxQuickCheckBytes && isPlainFolder(dirname(path)) ? lstatSync(join(set, path)) : undefined;
      if (found?.isFile() !== true || found.size !== size) return false;
      return (
        createHash('sha256')
          .update(readFileSync(join(set, path)))
          .digest('hex') === sha256
      );
    } catch {
      return false;
    }
  };
}
