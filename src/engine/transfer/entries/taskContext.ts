import type { Phase, TransferProgress } from '../../progress';
import { throwIfAborted } from '../../util/async/abort';
import type { VerifyTask } from '../threads/transferTasks';
import type { WriteOutput } from '../threads/workerPool';
import type { OpenArchive } from './archivedBucket';

/** The services that the thread provides to a bucket task. */
export interface TaskContext {
  /** Verifies and indexes an archive, unless the thread has already done so. */
  openArchive: (archive: VerifyTask) => Promise<OpenArchive>;
  write: WriteOutput;
  emit: (progress: TransferProgress) => void;
  signal: AbortSignal;
}

/** Returns a function that adds bytes to the progress of a phase. It throws `cancelled` once the task is canceled. */
export function trackProgress(
  { emit, signal }: TaskContext,
  stream: string,
  phase: Phase,
  total: number,
): (addedBytes: number) => void {
  let bytes = 0;
  return (addedBytes) => {
    throwIfAborted(signal, `The work on stream ${stream}`);
    bytes += addedBytes;
    emit({ stream, phase, bytes: Math.round(bytes), total, archiveBytes: 0, chunks: 0 });
  };
}
