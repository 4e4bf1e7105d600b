import { RateLimiter, type TransferProgress } from '../progress';
import type { BackupReceiver } from './backup/backupReceiver';
import { receiveUnverifiedSnapshot } from './backup/receiveUnverifiedSnapshot';
import type { TaskContext } from './buckets/taskContext';
import { runDrillTask } from './drill/runDrillTask';
import { transferReadStream } from './increment/transferReadStream';
import type { MessageReader } from './messageReader';
import type { RestoreSender } from './restoreSender';
import { runBucketTask } from './runBucketTask';
import { runKeyTask } from './runKeyTask';
import { transferRewrite } from './transferRewrite';
import { appendTail } from './tail/appendTail';
import { omitReaders } from './tail/omitReaders';
import type { TransferConnectionPool } from './threads/transferConnectionPool';
import { transferCopy } from './transferCopy';
import { transferExport } from './transferExport';
import { transferExtract } from './transferExtract';
import { transferHash } from './transferHash';
import { transferMerge } from './transferMerge';
import type { TransferResult, TransferTask } from './threads/transferTasks';
import { transferVerify } from './transferVerify';
import type { WriteOutput } from './threads/workerPool';
import { progressIntervalMs } from './threads/workerProtocol';

/**
 * Runs one task in the calling worker thread. Progress is emitted at most every 100 ms, and once at the end.
 *
 * @param thread State that the thread keeps between tasks.
 * @param mainThread.waitForLock Resolves when a restore has acquired the server lock.
 */
export async function runTransfer(
  task: TransferTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  thread: {
    workerFile: string;
    connections: TransferConnectionPool;
    backups: BackupReceiver;
    restores: RestoreSender;
    messages: MessageReader;
  },
  mainThread: { waitForLock: () => Promise<void>; write: WriteOutput },
): Promise<TransferResult<TransferTask>> {
  const limiter = new RateLimiter(emit, progressIntervalMs);
  const progress = (value: TransferProgress) => limiter.push(value);
  const context: TaskContext = {
    openArchive: (archive) => thread.messages.open(archive, progress, signal),
    write: mainThread.write,
    emit: progress,
    signal,
  };
  try {
    switch (task.kind) {
      case 'backup':
        return await thread.backups.receive(task, progress, signal);
      case 'unverifiedSnapshot':
        return await receiveUnverifiedSnapshot(task, thread.connections, signal);
      case 'tail':
        return await appendTail(task, thread.connections, signal);
      case 'omitReaders':
        return await omitReaders(task, signal);
      case 'readStream':
        return await transferReadStream(task, thread.connections, progress, signal);
      case 'merge':
        return await transferMerge(task, progress, signal, thread.workerFile);
      case 'salvage':
        return await (await import('./transferSalvage.js')).transferSalvage(task, progress, signal, thread.workerFile);
      case 'verify':
        return await transferVerify(task, progress, signal, { workerFile: thread.workerFile });
      case 'restore':
        return await thread.restores.send(task, progress, signal, mainThread.waitForLock);
      case 'rewrite':
        return await transferRewrite(task, progress, signal, thread.workerFile);
      case 'extract':
        await transferExtract(task, progress, signal);
        return undefined;
      case 'messages':
        return await thread.messages.read(task, progress, signal);
      case 'hash':
        return await transferHash(task, progress, signal);
      case 'copy':
        await transferCopy(task, progress, signal);
        return undefined;
      case 'export':
        return await transferExport(task, progress, signal);
      case 'generateKey':
      case 'deriveRecipients':
      case 'proveKey':
        return await runKeyTask(task);
      case 'listEntries':
      case 'readEntry':
      case 'listRevisions':
      case 'compareBucket':
      case 'planEntries':
      case 'restoreEntries':
        return await runBucketTask(task, context);
      case 'drill':
        return await runDrillTask(task, context);
    }
  } finally {
    limiter.flush();
  }
}
