import type { Worker } from 'node:worker_threads';
import { startThread } from './startThread';
import type { TransferTask } from './transferTasks';
import type { ToWorker } from './workerProtocol';

/** Idle time after which an unused spare thread is terminated. */
const idleTimeoutMs = 60_000;

/**
 * Spare threads by worker file. None of them has ever had a connection, so no state leaks from one run into another.
 */
const spares = new Map<string, { thread: Worker; end: NodeJS.Timeout }>();

/**
 * Starts a spare thread for an expected run, unless one exists. Starting a thread takes as long as backing up twenty
 * small streams. The spare thread does not keep the process alive.
 */
export function prepareThread(workerFile: string, kind: TransferTask['kind']): void {
  const { thread, end } = spares.get(workerFile) ?? keep(workerFile, startThread(workerFile));
  end.refresh();
  thread.postMessage({ type: 'prepare', kind } satisfies ToWorker);
}

/** Returns the spare thread, if there is one, and transfers its ownership to the caller. */
export function takeSpareThread(workerFile: string): Worker | undefined {
  const spare = spares.get(workerFile);
  spares.delete(workerFile);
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
  if (spares.has(workerFile)) return false;
  keep(workerFile, thread.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit'));
  return true;
}

function keep(workerFile: string, thread: Worker) {
  const drop = () => {
    if (spares.get(workerFile)?.thread === thread) void takeSpareThread(workerFile)?.terminate();
  };
  // Ignore the error. The run reports it if its own thread fails too.
  thread.on('error', drop).on('exit', drop).unref();
  const spare = { thread, end: setTimeout(drop, idleTimeoutMs).unref() };
  spares.set(workerFile, spare);
  return spare;
}
