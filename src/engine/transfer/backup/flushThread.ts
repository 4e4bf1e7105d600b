import { getSystemErrorName } from 'node:util';
import type { MessagePort, Worker } from 'node:worker_threads';
import { fileError } from '../../disk/fileError';
import { flushSync } from '../../disk/privateFile';
import { startThread } from '../threads/startThread';
import type { BackupError } from '../../errors';

/** Written bytes after which a file is flushed while more is written. Less is flushed at its end in no time. */
const stretchBytes = 64 * 1024 * 1024;

/** What becomes of an order. The system's number of an error, which is negative, is an end too. */
const [done, asked, begun] = [0, 1, 2];

interface FlushOrder {
  path: string;
  /** One word. */
  state: Int32Array;
}

/** The thread itself. */
export function serveFlushes(port: MessagePort): void {
  port.on('message', ({ path, state }: FlushOrder) => {
    if (Atomics.compareExchange(state, 0, asked, begun) !== asked) return;
    Atomics.store(state, 0, flushed(path));
    Atomics.notify(state, 0);
  });
}

function flushed(path: string): number {
  try {
    flushSync(path);
    return done;
  } catch (error) {
    const { errno = done, syscall } = error as NodeJS.ErrnoException;
    // That a file cannot be opened once more says nothing of what was written to it.
    return syscall === 'open' ? done : errno;
  }
}

/**
 * Has a big file flushed by a thread of its own while it is written: the disk works meanwhile, and there is little left to wait
 * for at the end.
 */
export class FlushThread {
  private worker: Worker | undefined;
  private order: FlushOrder | undefined;
  private flushedBytes = 0;

  /** @param workerFile what the thread runs */
  constructor(private readonly workerFile: string) {}

  /**
   * To be told of every write: flushes when it is time, and never waits for it.
   *
   * @throws BackupError what the disk refused in the flush before
   */
  wrote(path: string, bytes: number): void {
    if (bytes < this.flushedBytes + stretchBytes) return;
    if (this.order !== undefined && Atomics.load(this.order.state, 0) > done) return;
    const failure = this.end();
    if (failure !== undefined) throw failure;
    this.flushedBytes = bytes;
    this.order = { path, state: new Int32Array(new SharedArrayBuffer(4)).fill(asked) };
    this.worker ??= this.start();
    this.worker.postMessage(this.order);
  }

  /**
   * Waits until nobody has the file open: to be called before it is renamed or removed. The next file may follow.
   *
   * @returns what the disk refused: not every system tells it again when the file is flushed at its end
   */
  end(): BackupError | undefined {
    const { order } = this;
    this.order = undefined;
    this.flushedBytes = 0;
    if (order === undefined) return undefined;
    // What has not begun is taken back: the thread may never start.
    if (Atomics.compareExchange(order.state, 0, asked, done) === begun) Atomics.wait(order.state, 0, begun);
    const result = Atomics.load(order.state, 0);
    if (result === done) return undefined;
    const code = getSystemErrorName(result);
    return fileError(Object.assign(new Error(code), { code }), 'flush the archive', order.path);
  }

  private start(): Worker {
    const worker = startThread(this.workerFile, 'flush');
    // Without it the file is flushed at its end; an error without a listener would end this thread too.
    return worker.on('error', () => undefined);
  }
}
