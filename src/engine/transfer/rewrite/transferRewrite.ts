import { BackupError } from '../../errors';
import type { TransferProgress } from '../../progress';
import type { RewriteTask, RewriteTaskResult } from '../threads/rewriteTask';

/** Verifies an archive, and writes and verifies a changed copy, in the calling thread. */
export function transferRewrite(
  task: RewriteTask,
  _emit: (progress: TransferProgress) => void,
  _signal: AbortSignal,
  _workerFile: string,
): Promise<RewriteTaskResult> {
  return Promise.reject(new BackupError('notSupported', `Stream ${task.stream} cannot be rewritten yet.`));
}
