import type { Worker } from 'node:worker_threads';
import { startThread } from '../../util/startThread';
import type { TransferTask } from './transferTasks';
import type { ToWorkerMessage } from './workerProtocol';

/** Idle time after which an unused spare thread is terminated. */
const idleTimeoutMs = 60_000;

/** Number of threads that a series of operations keeps. Two accounts run concurrently, and each can use two threads. */
const maxReusedThreads = 4;

/** Starts the worker threads of a front end, and keeps one spare thread for the next operation. */
export class WorkerThreads {
  /** The idle threads, with their timers. Unless {@link isReusing}, none has ever had a connection. */
  private readonly spares = new Map<Worker, NodeJS.Timeout>();

  /**
   * @param file The bundled worker, or the compiled `worker.js` next to the engine.
   * @param isReusing Whether a thread serves further operations once it has closed its connections.
   */
  constructor(
    readonly file: string,
    readonly isReusing = false,
  ) {}

  /** Runs a series of operations that pass their threads on, because starting one takes longer than backing up a small account. */
  async withReuse<T>(body: (threads: WorkerThreads) => Promise<T>): Promise<T> {
    const threads = new WorkerThreads(this.file, true);
    const spare = this.takeSpare();
    if (spare !== undefined) threads.returnSpare(spare);
    try {
      return await body(threads);
    } finally {
      for (const thread of [...threads.spares.keys()]) threads.discard(thread);
    }
  }

  /**
   * Starts a spare thread for an expected operation, unless one exists. Starting a thread takes as long as backing up
   * twenty small streams. The spare thread does not keep the process alive.
   */
  prepare(kind: TransferTask['kind']): void {
    try {
      if (this.spares.size === 0) this.registerSpare(startThread(this.file));
      for (const [thread, idleTimer] of this.spares) {
        idleTimer.refresh();
        thread.postMessage({ type: 'prepare', kind } satisfies ToWorkerMessage);
      }
    } catch {
      // The process is out of threads. The operation reports that when it starts its own.
    }
  }

  /** Returns a spare thread, if there is one, and transfers its ownership to the caller. */
  takeSpare(): Worker | undefined {
    const [thread] = this.spares.keys();
    if (thread !== undefined && this.unregister(thread)) thread.ref();
    return thread;
  }

  /**
   * Keeps a thread without connections as a spare thread.
   *
   * @returns False if there are enough spare threads, in which case the caller still owns the thread.
   */
  returnSpare(thread: Worker): boolean {
    if (this.spares.size >= (this.isReusing ? maxReusedThreads : 1)) return false;
    this.registerSpare(thread.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit'));
    return true;
  }

  private registerSpare(thread: Worker): void {
    const discard = () => this.discard(thread);
    // Discard a spare thread that fails, without reporting the error. If the cause persists, the next operation reports
    // it when its own thread fails.
    thread.on('error', discard).on('exit', discard).unref();
    this.spares.set(thread, setTimeout(discard, idleTimeoutMs).unref());
  }

  private discard(thread: Worker): void {
    if (this.unregister(thread)) void thread.terminate();
  }

  /** Returns false if the thread is not a spare one. */
  private unregister(thread: Worker): boolean {
    clearTimeout(this.spares.get(thread));
    return this.spares.delete(thread);
  }
}
