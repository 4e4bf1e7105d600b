import { Worker } from 'node:worker_threads';

/**
 * Size limit of V8's young generation, in MB. By default it grows to well over 100 MB per thread, although a transfer's
 * allocations are all short-lived.
 */
const maxYoungGenerationMb = 6;

/** The role of a thread: running transfer tasks, assisting a thread that does, or accessing object storage. */
export type ThreadRole = 'transfer' | 'spool' | 'flush' | 'hash' | 'write' | 'storage';

/** Starts a worker thread with the given role. */
export function startThread(workerFile: string, role: ThreadRole = 'transfer'): Worker {
  return new Worker(workerFile, {
    workerData: role,
    resourceLimits: { maxYoungGenerationSizeMb: maxYoungGenerationMb },
  });
}
