import threads, { type WorkerOptions } from 'node:worker_threads';

/**
 * Makes the worker threads of each test load a script first, and sets the variables that control it. Call this inside a
 * `describe`.
 */
export function useWorkerPreload(script: string, variables: () => Record<string, string>): void {
  let restore: () => void;
  beforeEach(() => {
    const OriginalWorker = threads.Worker;
    const originalArgs = process.execArgv;
    const added = variables();
    Object.assign(process.env, added);
    process.execArgv = [...originalArgs, '--require', script];
    threads.Worker = class extends OriginalWorker {
      constructor(file: string | URL, options: WorkerOptions = {}) {
        super(file, { ...options, execArgv: process.execArgv });
      }
    };
    restore = () => {
      [threads.Worker, process.execArgv] = [OriginalWorker, originalArgs];
      for (const name of Object.keys(added)) delete process.env[name];
    };
  });
  afterEach(() => restore());
}
