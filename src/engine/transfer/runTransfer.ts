import { RateLimiter, type TransferProgress } from '../progress';
import type { BackupReceiver } from './backup/backupReceiver';
import { transferReadStream } from './increment/transferReadStream';
import type { RestoreSender } from './restoreSender';
import type { TransferConnectionPool } from './threads/transferConnectionPool';
import type { TransferResult, TransferTask } from './threads/transferTasks';
import { transferVerify } from './transferVerify';
import type { WriteOutput } from './threads/workerPool';
import { progressIntervalMs } from './threads/workerProtocol';

/**
 * Runs one task in the calling worker thread. Progress is emitted at most every 100 ms, and once at the end. The code of
 * the tasks that an ordinary backup or restore does not need is loaded on first use.
 *
 * @param thread State that the thread keeps between tasks.
 * @param mainThread.waitForLock Resolves when a restore has acquired the server lock.
 */
export async function runTransfer(
  task: TransferTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  thread: { workerFile: string; connections: TransferConnectionPool; backups: BackupReceiver; restores: RestoreSender },
  mainThread: { waitForLock: () => Promise<void>; write: WriteOutput },
): Promise<TransferResult<TransferTask>> {
  const limiter = new RateLimiter(emit, progressIntervalMs);
  const progress = (value: TransferProgress) => limiter.push(value);
  try {
    switch (task.kind) {
      case 'backup':
        return await thread.backups.receive(task, progress, signal);
      case 'readStream':
        return await transferReadStream(task, thread.connections, progress, signal);
      case 'verify':
        return await transferVerify(task, progress, signal, { workerFile: thread.workerFile });
      case 'restore':
        return await thread.restores.send(task, progress, signal, mainThread.waitForLock);
      default: {
        const { runOccasionalTask } = await import('./runOccasionalTask.js');
        return await runOccasionalTask(task, progress, signal, thread, mainThread.write);
      }
    }
  } finally {
    limiter.flush();
  }
}
