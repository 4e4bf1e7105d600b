import { Worker } from 'node:worker_threads';

/**
 * Where V8 keeps what was just made, in MB. Left to itself it lets that grow to well over 100 MB a thread, although all that a
 * transfer makes is gone a moment later.
 */
const youngMb = 6;

/**
 * Starts a thread of the worker's file.
 *
 * @param role its `workerData`; none for the one that takes tasks
 */
export function startThread(workerFile: string, role?: string): Worker {
  return new Worker(workerFile, { workerData: role, resourceLimits: { maxYoungGenerationSizeMb: youngMb } });
}
