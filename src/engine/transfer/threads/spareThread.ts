import type { Worker } from 'node:worker_threads';
import { startThread } from './startThread';
import type { TransferTask } from './transferTasks';
import type { ToWorker } from './workerProtocol';

/** A thread that no run has taken by then is ended. */
const keptMs = 60_000;

/** By the worker's file. None has had a connection, so that nothing of one run comes into another. */
const spares = new Map<string, { thread: Worker; end: NodeJS.Timeout }>();

/**
 * Starts the thread of a run that is likely to come, unless one waits: its start takes as long as the backup of twenty small
 * streams. It keeps no process from ending.
 */
export function prepareThread(workerFile: string, kind: TransferTask['kind']): void {
  const { thread, end } = spares.get(workerFile) ?? keep(workerFile, startThread(workerFile));
  end.refresh();
  thread.postMessage({ type: 'prepare', kind } satisfies ToWorker);
}

/** The thread that waits, if there is one. From now on it is the caller's. */
export function takeSpareThread(workerFile: string): Worker | undefined {
  const spare = spares.get(workerFile);
  spares.delete(workerFile);
  clearTimeout(spare?.end);
  spare?.thread.ref();
  return spare?.thread;
}

/** Has a thread wait again that has only verified. @returns false where another one waits: then it stays the caller's */
export function giveBackThread(workerFile: string, thread: Worker): boolean {
  if (spares.has(workerFile)) return false;
  keep(workerFile, thread.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit'));
  return true;
}

function keep(workerFile: string, thread: Worker) {
  const drop = () => {
    if (spares.get(workerFile)?.thread === thread) void takeSpareThread(workerFile)?.terminate();
  };
  // Why it failed is told by the run, when its own thread fails too.
  thread.on('error', drop).on('exit', drop).unref();
  const spare = { thread, end: setTimeout(drop, keptMs).unref() };
  spares.set(workerFile, spare);
  return spare;
}
