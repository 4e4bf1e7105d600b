import { getSystemErrorName } from 'node:util';
import type { MessagePort, Worker } from 'node:worker_threads';
import { fileError } from '../../disk/fileError';
import { flushSync } from '../../disk/privateFile';
import { startThread } from '../../util/startThread';
import type { BackupError } from '../../errors';

/** Bytes written between background flushes. A smaller amount is flushed quickly enough when the file is finished. */
const bytesPerFlush = 64 * 1024 * 1024;

/** States of a flush request. A request that failed holds the negative system error number instead. */
const flushDone = 0;
const flushRequested = 1;
const flushStarted = 2;

interface FlushRequest {
  path: string;
  /** Request state, as a single shared 32-bit integer. */
  state: Int32Array;
}

/** Entry point of the flush thread. */
export function serveFlushes(port: MessagePort): void {
  port.on('message', ({ path, state }: FlushRequest) => {
    if (Atomics.compareExchange(state, 0, flushRequested, flushStarted) !== flushRequested) return;
    Atomics.store(state, 0, tryFlush(path));
    Atomics.notify(state, 0);
  });
}

function tryFlush(path: string): number {
  try {
    flushSync(path);
    return flushDone;
  } catch (error) {
    const { errno = flushDone, syscall } = error as NodeJS.ErrnoException;
    // A failure to reopen the file does not mean that the written data is affected.
    return syscall === 'open' ? flushDone : errno;
  }
}

/**
 * Flushes a large file on a separate thread while it is being written, so that the disk works concurrently and the
 * final flush is short.
 */
export class FlushThread {
  private worker: Worker | undefined;
  private pendingRequest: FlushRequest | undefined;
  private flushedBytes = 0;

  /** @param workerFile Script that the thread runs. */
  constructor(private readonly workerFile: string) {}

  /**
   * Starts a background flush if one is due, without waiting for it. Call this after every write.
   *
   * @throws BackupError if the previous flush failed
   */
  recordWrite(path: string, bytes: number): void {
    if (bytes < this.flushedBytes + bytesPerFlush) return;
    if (this.pendingRequest !== undefined && Atomics.load(this.pendingRequest.state, 0) > flushDone) return;
    const failure = this.end();
    if (failure !== undefined) throw failure;
    this.flushedBytes = bytes;
    this.pendingRequest = { path, state: new Int32Array(new SharedArrayBuffer(4)).fill(flushRequested) };
    this.worker ??= this.start();
    this.worker.postMessage(this.pendingRequest);
  }

  /**
   * Waits until the flush thread has closed the file. Call this before renaming or removing it. The instance can then
   * be used for the next file.
   *
   * @returns The error of the last flush, if any. Not every operating system reports it again on the final flush.
   */
  end(): BackupError | undefined {
    const { pendingRequest: request } = this;
    this.pendingRequest = undefined;
    this.flushedBytes = 0;
    if (request === undefined) return undefined;
    // Withdraw a request that has not started, because the thread may never start.
    if (Atomics.compareExchange(request.state, 0, flushRequested, flushDone) === flushStarted)
      Atomics.wait(request.state, 0, flushStarted);
    const result = Atomics.load(request.state, 0);
    if (result === flushDone) return undefined;
    const code = getSystemErrorName(result);
    return fileError(Object.assign(new Error(code), { code }), 'flush the archive', request.path);
  }

  private start(): Worker {
    const worker = startThread(this.workerFile, 'flush');
    // Ignore errors, because the file is still flushed at the end if the flush thread fails. An unhandled error event
    // would also terminate the calling thread.
    return worker.on('error', () => undefined);
  }
}
