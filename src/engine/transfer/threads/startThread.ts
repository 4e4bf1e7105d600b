import { Worker } from 'node:worker_threads';

/**
 * Where V8 keeps what was just made, in MB. Left to itself it lets that grow to well over 100 MB a thread, although all that a
 * transfer makes is gone a moment later.
 */
const youngMb = 6;

/** What a thread does: take tasks, or help one that does. */
export type ThreadRole = 'transfer' | 'spool' | 'flush' | 'hash';

/** Starts a thread of the worker's file. */
export function startThread(workerFile: string, role: ThreadRole = 'transfer'): Worker {
  return new Worker(workerFile, { workerData: role, resourceLimits: { maxYoungGenerationSizeMb: youngMb } });
}
