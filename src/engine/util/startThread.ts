import { Worker } from 'node:worker_threads';

/**
 * Size limits of V8's young generation, in MB. By default it grows to well over 100 MB per thread, although a transfer's
 * allocations are all short-lived. The hundreds of requests that are in flight for the keys of a bucket outlive the small one.
 */
const maxYoungGenerationMb = { small: 6, large: 96 };

export type YoungGeneration = keyof typeof maxYoungGenerationMb;

/** The role of a thread: running transfer tasks, assisting a thread that does, or accessing object storage. */
export type ThreadRole = 'transfer' | 'spool' | 'flush' | 'hash' | 'write' | 'storage';

/** Starts a worker thread with the given role. */
export function startThread(
  workerFile: string,
  role: ThreadRole = 'transfer',
  youngGeneration: YoungGeneration = 'small',
): Worker {
  return new Worker(workerFile, {
    workerData: role,
    resourceLimits: { maxYoungGenerationSizeMb: maxYoungGenerationMb[youngGeneration] },
  });
}
