import type { Worker } from 'node:worker_threads';
import { startThread } from './startThread';
import type { TransferTask } from './transferTasks';
import type { ToWorker } from './workerProtocol';

/** A thread that no run has taken by then is ended. */
const keptMs = 60_000;

/** By the worker's file. None has had a task, so that nothing of one run comes into another. */
const spares = new Map<string, { thread: Worker; end: NodeJS.Timeout }>();

/**
 * Starts the thread of a run that is likely to come, unless one waits: its start takes as long as the backup of twenty small
 * streams. It keeps no process from ending.
 */
export function prepareThread(workerFile: string, kind: TransferTask['kind']): void {
  const { thread, end } = spares.get(workerFile) ?? startSpare(workerFile);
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

function startSpare(workerFile: string) {
  const thread = startThread(workerFile);
  const drop = () => {
    if (spares.get(workerFile)?.thread === thread) void takeSpareThread(workerFile)?.terminate();
  };
  // Why it failed is told by the run, when its own thread fails too.
  thread.on('error', drop).on('exit', drop).unref();
  const spare = { thread, end: setTimeout(drop, keptMs).unref() };
  spares.set(workerFile, spare);
  return spare;
}
