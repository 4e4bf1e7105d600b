import { checkFiles } from '../backupSet/check/checkFiles';
import { toPlainError } from '../errors';
import type { TransferProgress } from '../progress';
import type { HashTask, HashTaskResult } from './threads/transferTasks';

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
  const problems = await checkFiles(set, { files }, { signal, onRead });
  return problems.map(({ path, problem }) => ({ path, error: toPlainError(problem) }));
}
