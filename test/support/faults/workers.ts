import { join } from 'node:path';
import threads, { Worker, type WorkerOptions } from 'node:worker_threads';
import { readFaultPlan } from './plan';

const preloadArgs = ['--require', join(__dirname, 'preload.js')];

/** Enables fault injection in the worker threads that this thread starts while a fault is armed. */
export function interceptWorkers(): void {
  threads.Worker = class extends Worker {
    constructor(file: string | URL, options: WorkerOptions = {}) {
      super(file, readFaultPlan() ? { ...options, execArgv: [...process.execArgv, ...preloadArgs] } : options);
    }
  };
}
