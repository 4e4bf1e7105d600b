/**
 * Makes the engine reuse its threads between operations, because starting one costs more than most tests. The runner
 * preloads this file, except for the whole matrix and the files in scripts/testRun/isolatedAreas.mjs.
 */
import { EventEmitter } from 'node:events';
import { join } from 'node:path';
import threads, { MessageChannel, type Serializable, type WorkerOptions } from 'node:worker_threads';
import { wrapMethod } from '../faults/wrapMethod';
import { reuse } from './reuse';
import type { ThreadStart } from './threadHost';

const NewWorker = threads.Worker;
const bundledWorker = join(__dirname, '..', '..', '..', '..', 'dist', 'worker.js');
const maxIdleThreads = 4;
/** Time in milliseconds after which a thread is terminated instead, because work of its last run is still in progress. */
const idleGraceMs = 250;

const idleThreads: Record<string, threads.Worker[]> = { transfer: [], storage: [] };
const environmentData = new Map<Serializable, Serializable>();

/** Stands in for a new `Worker`. If it is terminated during a task, so is its thread. */
class ReusedWorker extends EventEmitter {
  private readonly thread!: threads.Worker;
  private readonly port!: threads.MessagePort;
  private readonly idle!: threads.Worker[];
  /** The IDs of the tasks and calls in progress. */
  private readonly pending = new Set<number | undefined>();
  private exited: Promise<number> | undefined;

  constructor(file: string, options: WorkerOptions = {}) {
    super();
    const idle = idleThreads[String(options.workerData)];
    // A preload applies only to a new thread.
    if (file !== bundledWorker || idle === undefined || options.execArgv !== undefined)
      return new NewWorker(file, options) as unknown as ReusedWorker;
    const { port1, port2 } = new MessageChannel();
    this.idle = idle;
    this.port = port1.on('message', (message: { type: string; id?: number }) => {
      if (message.type === 'done' || message.type === 'failed') this.pending.delete(message.id);
      this.emit('message', message);
    });
    this.port.unref();
    this.thread = idle.pop() ?? new NewWorker(join(__dirname, 'threadHost.js'));
    this.thread.on('error', (error) => this.exited === undefined && this.emit('error', error));
    this.thread.once('exit', (code) => this.exited === undefined && this.reportExit(code)).ref();
    const { workerData } = options as { workerData: unknown };
    const start: ThreadStart = { file, workerData, port: port2, env: { ...process.env }, environmentData };
    this.thread.postMessage(start, [port2]);
  }

  postMessage(message: { type: string; id?: number }): void {
    if (message.type === 'run' || message.type === 'call') this.pending.add(message.id);
    this.port.postMessage(message);
  }

  ref(): void {
    if (this.exited === undefined) this.thread.ref();
  }

  unref(): void {
    if (this.exited === undefined) this.thread.unref();
  }

  terminate(): Promise<number> {
    return (this.exited ??= this.release().then(() => this.reportExit(1)));
  }

  private async release(): Promise<void> {
    const { thread } = this;
    thread.ref();
    const isIdle = this.pending.size === 0 && this.idle.length < maxIdleThreads && (await endRun(thread));
    if (!isIdle) return void (await thread.terminate());
    thread.removeAllListeners('error').removeAllListeners('exit').unref();
    this.idle.push(thread);
  }

  private reportExit(code: number): number {
    this.exited ??= Promise.resolve(code);
    this.port.close();
    this.emit('exit', code);
    return code;
  }
}

/** Returns whether the thread has become idle. */
function endRun(thread: threads.Worker): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, idleGraceMs, false);
    thread.once('message', () => {
      clearTimeout(timer);
      resolve(true);
    });
    thread.postMessage('end');
  });
}

/** Removes what `setEnvironmentData` has stored. The keys are kept, so that reused threads remove their values too. */
export function clearEnvironmentData(): void {
  for (const key of environmentData.keys()) threads.setEnvironmentData(key, undefined);
}

threads.Worker = ReusedWorker as unknown as typeof NewWorker;
wrapMethod(threads, 'setEnvironmentData', (original) => (key, value) => {
  environmentData.set(key as Serializable, value as Serializable);
  return original(key, value);
});
reuse.isEnabled = true;
