import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { compileFunction } from 'node:vm';
import threads, { type WorkerOptions } from 'node:worker_threads';

const parameters = ['exports', 'require', 'module', '__filename', '__dirname', 'setTimeout', 'setInterval'];

/** The compiled files of the bundle, by path. All instances share the code, but none of its variables. */
const compiledFiles = new Map<string, (...args: unknown[]) => void>();

/** The modules of `dist` in a thread that outlives the program. Each instance has its own caches and remembered secrets. */
export class LoadedBundle {
  private readonly modules = new Map<string, { exports: unknown }>();
  private readonly timers = new Set<NodeJS.Timeout>();
  private readonly workers = new Set<threads.Worker>();
  private overrides: Record<string, object> = {};
  private isRunning = false;

  /**
   * Evaluates an entry point, even if it has run before.
   *
   * @param overrides Members of built-in modules to replace, by the name of the module.
   */
  start(file: string, overrides: Record<string, object>): void {
    const { workers } = this;
    const Worker = class extends threads.Worker {
      constructor(file: string, options: WorkerOptions) {
        super(file, options);
        workers.add(this);
      }
    };
    this.overrides = { ...overrides, 'node:worker_threads': { ...overrides['node:worker_threads'], Worker } };
    this.isRunning = true;
    this.modules.delete(file);
    this.load(file);
  }

  /** Ends the program's timers and threads, as the end of its own thread or process would. */
  async end(): Promise<void> {
    this.isRunning = false;
    for (const timer of this.timers) clearTimeout(timer);
    this.timers.clear();
    await Promise.all([...this.workers].map((worker) => worker.terminate()));
    this.workers.clear();
  }

  private load(file: string): unknown {
    let module = this.modules.get(file);
    if (module === undefined) {
      this.modules.set(file, (module = { exports: {} }));
      const require = (name: string) =>
        name.startsWith('./') ? this.load(join(dirname(file), name)) : this.loadBuiltIn(file, name);
      const timerFunctions = [this.track(setTimeout), this.track(setInterval)];
      compile(file)(module.exports, require, module, file, dirname(file), ...timerFunctions);
    }
    return module.exports;
  }

  private loadBuiltIn(file: string, name: string): unknown {
    const original = createRequire(file)(name) as object;
    return name in this.overrides ? { ...original, ...this.overrides[name] } : original;
  }

  private track(schedule: (callback: () => void, delayMs?: number) => NodeJS.Timeout) {
    return (...args: Parameters<typeof schedule>) => {
      const timer = schedule(...args);
      if (this.isRunning) this.timers.add(timer);
      else clearTimeout(timer);
      return timer;
    };
  }
}

/** Gives this thread exactly these environment variables. */
export function replaceEnv(env: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(process.env)) if (env[name] === undefined) delete process.env[name];
  for (const [name, value] of Object.entries(env)) if (value !== undefined) process.env[name] = value;
}

function compile(file: string): (...args: unknown[]) => void {
  let compiled = compiledFiles.get(file);
  if (compiled === undefined) {
    const code = readFileSync(file, 'utf8').replace(/^#!/, '//');
    compiled = compileFunction(code, parameters, { filename: file }) as (...args: unknown[]) => void;
    compiledFiles.set(file, compiled);
  }
  return compiled;
}
