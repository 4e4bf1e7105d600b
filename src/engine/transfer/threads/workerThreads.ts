import type { Worker } from 'node:worker_threads';
import { startThread } from '../../util/startThread';
import type { TransferTask } from './transferTasks';
import type { ToWorkerMessage } from './workerProtocol';

/** Idle time after which an unused spare thread is terminated. */
const idleTimeoutMs = 60_000;

/** Starts the worker threads of a front end, and keeps one spare thread for the next operation. */
export class WorkerThreads {
  /** An idle thread that has never had a connection, so that no state leaks from one operation into another. */
  private spare: { thread: Worker; idleTimer: NodeJS.Timeout } | undefined;

  /** @param file The bundled worker, or the compiled `worker.js` next to the engine. */
  constructor(readonly file: string) {}

  /**
   * Starts a spare thread for an expected operation, unless one exists. Starting a thread takes as long as backing up
   * twenty small streams. The spare thread does not keep the process alive.
   */
  prepare(kind: TransferTask['kind']): void {
    try {
      const { thread, idleTimer } = this.spare ?? this.registerSpare(startThread(this.file));
      idleTimer.refresh();
      thread.postMessage({ type: 'prepare', kind } satisfies ToWorkerMessage);
    } catch {
      // The process is out of threads. The operation reports that when it starts its own.
    }
  }

  /** Returns the spare thread, if there is one, and transfers its ownership to the caller. */
  takeSpare(): Worker | undefined {
    const { spare } = this;
    this.spare = undefined;
    clearTimeout(spare?.idleTimer);
    spare?.thread.ref();
    return spare?.thread;
  }

  /**
   * Keeps a thread that has only run verifications as the spare thread.
   *
   * @returns False if a spare thread already exists, in which case the caller still owns the thread.
   */
  returnSpare(thread: Worker): boolean {
    if (this.spare !== undefined) return false;
    this.registerSpare(thread.removeAllListeners('message').removeAllListeners('error').removeAllListeners('exit'));
    return true;
  }

  private registerSpare(thread: Worker): { thread: Worker; idleTimer: NodeJS.Timeout } {
    const discardThread = () => {
      if (this.spare?.thread === thread) void this.takeSpare()?.terminate();
    };
    // Discard a spare thread that fails, without reporting the error. If the cause persists, the next operation reports
    // it when its own thread fails.
    thread.on('error', discardThread).on('exit', discardThread).unref();
    return (this.spare = { thread, idleTimer: setTimeout(discardThread, idleTimeoutMs).unref() });
  }
}
