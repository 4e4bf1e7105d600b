import type { Worker } from 'node:worker_threads';
import { startThread } from '../../util/startThread';
import type { TransferTask } from './transferTasks';
import type { ToWorkerMessage } from './workerProtocol';

/** Idle time after which an unused spare thread is terminated. */
const idleTimeoutMs = 60_000;

/**
 * Idle threads that were started in advance, by worker file. None of them has ever had a connection, so no state leaks
 * from one run into another.
 */
const spareThreads = new Map<string, { thread: Worker; end: NodeJS.Timeout }>();

/**
 * Starts a spare thread for an expected run, unless one exists. Starting a thread takes as long as backing up twenty
 * small streams. The spare thread does not keep the process alive.
 */
export function prepareThread(workerFile: string, kind: TransferTask['kind']): void {
  const { thread, end } = spareThreads.get(workerFile) ?? registerSpareThread(workerFile, startThread(workerFile));
  end.refresh();
  thread.postMessage({ type: 'prepare', kind } satisfies ToWorkerMessage);
}

/** Returns the spare thread, if there is one, and transfers its ownership to the caller. */
export function takeSpareThread(workerFile: string): Worker | undefined {
  const spare = spareThreads.get(workerFile);
  spareThreads.delete(workerFile);
  clearTimeout(spare?.end);
  spare?.thread.ref();
  return spare?.thread;
}

/**
 * Keeps a thread that has only run verifications as the spare thread.
 *
 * @returns False if a spare thread already exists, in which case the caller still owns the thread.
 */
export function returnSpareThread(workerFile: string, thread: Worker): boolean {
  if (spareThreads.has(workerFile)) return false;
  registerSpareThread(
    workerFile,
    thread.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit'),
  );
  return true;
}

function registerSpareThread(workerFile: string, thread: Worker) {
  const discardThread = () => {
    if (spareThreads.get(workerFile)?.thread === thread) void takeSpareThread(workerFile)?.terminate();
  };
  // Discard a spare thread that fails, without reporting the error. If the cause persists, the next run reports it when
  // its own thread fails.
  thread.on('error', discardThread).on('exit', discardThread).unref();
  const spare = { thread, end: setTimeout(discardThread, idleTimeoutMs).unref() };
  spareThreads.set(workerFile, spare);
  return spare;
}
