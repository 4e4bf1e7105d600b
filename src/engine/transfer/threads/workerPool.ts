import type { Worker } from 'node:worker_threads';
import { BackupError, fromPlainError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import type { TransferProgress } from '../../progress';
import { onAbort } from '../../util/abort';
import { Turns } from '../../util/turns';
import { settledWithin } from '../../util/withTimeout';
import { giveBackThread, takeSpareThread } from './spareThread';
import { startThread } from './startThread';
import type { TransferResult, TransferTask } from './transferTasks';
import type { FromWorker, ToWorker } from './workerProtocol';

/** A worker that does not end its task so soon after an abort is left to itself, with what it waits for. */
const abortGraceMs = 1000;
/** The same of a restore beyond the time that its server has for an answer, which tells whose a stream is. */
const afterFarewellMs = 500;
/** A thread that waits for a disk ends only when that answers. */
const endGraceMs = 300;

/** How many small streams one worker receives or sends at once. */
export const smallAtOnce = 64;
/** And how many it verifies: more only keep others from a worker that has time. */
export const verifiedAtOnce = 8;

interface Pending {
  task: TransferTask;
  resolve: (result: never) => void;
  reject: (error: Error) => void;
  progress: (progress: TransferProgress) => void;
  turn: () => Promise<void>;
}

/**
 * Worker threads of one run, made when first needed and ended with it. Each runs one task at a time, or many that share a
 * connection.
 */
export class WorkerPool {
  private readonly all = new Set<TransferWorker>();
  /** Node hands on up to a thousand messages of a thread in one go, each with all that follows from it. */
  private readonly turns = new Turns();

  /** @param workerFile the bundled worker, or the compiled `worker.js` beside the engine */
  constructor(private readonly workerFile: string) {}

  /**
   * @param turn resolves when a restore that asks for its turn has it; see {@link RestoreTask.alone}
   * @throws BackupError of the task; `cancelled` on abort
   */
  async run<T extends TransferTask>(
    task: T,
    progress: (progress: TransferProgress) => void,
    signal?: AbortSignal,
    turn: () => Promise<void> = () => Promise.resolve(),
  ): Promise<TransferResult<T>> {
    const worker = this.workerFor(task);
    try {
      return await worker.run(task, progress, signal, turn);
    } finally {
      if (!worker.alive) this.all.delete(worker);
      await this.turns.next();
    }
  }

  /** Starts a thread before it is needed. */
  prepare(kind: TransferTask['kind']): void {
    if (this.all.size === 0) this.spawn().post({ type: 'prepare', kind });
  }

  /** Has the thread that {@link prepare} started dial its connection while the run still asks what it needs to know. */
  connect(settings: ConnectionSettings): void {
    for (const worker of this.all) worker.post({ type: 'connect', settings });
  }

  /** Ends all threads; one that hangs is not waited for, and does nothing more when it wakes. */
  async dispose(): Promise<void> {
    await Promise.all([...this.all].map((worker) => worker.dispose()));
    this.all.clear();
  }

  /** One that has others of its kind, so that they share its connection. A worker can die without a task. */
  private workerFor(task: TransferTask): TransferWorker {
    const free = [...this.all].filter((worker) => worker.alive && worker.hasRoomFor(task));
    return free.find((worker) => worker.tasks > 0) ?? free[0] ?? this.spawn();
  }

  private spawn(): TransferWorker {
    const worker = new TransferWorker(this.workerFile);
    this.all.add(worker);
    return worker;
  }
}

/** Gives the body workers, of which the first starts at once for tasks of this kind, and ends them with it. */
export async function withWorkers<T>(
  workerFile: string,
  kind: TransferTask['kind'],
  body: (pool: WorkerPool) => Promise<T>,
): Promise<T> {
  const pool = new WorkerPool(workerFile);
  pool.prepare(kind);
  try {
    return await body(pool);
  } finally {
    await pool.dispose();
  }
}

class TransferWorker {
  alive = true;
  private readonly worker: Worker;
  private readonly pending = new Map<number, Pending>();
  private id = 0;
  /** It was started ahead, and has done nothing but verify: the restore that follows a plan finds it waiting. */
  private isSpare: boolean;

  constructor(private readonly file: string) {
    const spare = takeSpareThread(file);
    this.isSpare = spare !== undefined;
    this.worker = spare ?? startThread(file);
    this.worker.on('message', (message: FromWorker) => this.take(message));
    this.worker.on('error', (cause) =>
      this.end(() => new BackupError('internal', `The worker failed: ${cause.message}`, { cause })),
    );
    this.worker.on('exit', () =>
      this.end(() => new BackupError('internal', 'The worker ended in the middle of its task.')),
    );
  }

  /** Tasks under way. */
  get tasks(): number {
    return this.pending.size;
  }

  hasRoomFor(task: TransferTask): boolean {
    if (this.tasks === 0) return true;
    const most = task.kind === 'verify' ? verifiedAtOnce : smallAtOnce;
    return shares(task) && this.tasks < most && [...this.pending.values()].every((each) => shares(each.task));
  }

  async run<T extends TransferTask>(
    task: T,
    progress: (progress: TransferProgress) => void,
    signal: AbortSignal | undefined,
    turn: () => Promise<void>,
  ): Promise<TransferResult<T>> {
    if (signal?.aborted) throw cancelled(task);
    const id = ++this.id;
    const done = new Promise<TransferResult<T>>((resolve, reject) => {
      this.pending.set(id, { task, resolve, reject, progress, turn });
    });
    this.post({ type: 'run', id, task });
    let grace: NodeJS.Timeout | undefined;
    const stopListening = onAbort(signal, () => {
      this.post({ type: 'abort', id });
      grace = setTimeout(() => {
        this.end(cancelled);
        void this.worker.terminate();
      }, graceOf(task));
    });
    try {
      return await done;
    } catch (error) {
      if (signal?.aborted) throw cancelled(task, error);
      throw error;
    } finally {
      stopListening();
      clearTimeout(grace);
      this.pending.delete(id);
    }
  }

  async dispose(): Promise<void> {
    const isKept = this.alive && this.isSpare && this.tasks === 0 && giveBackThread(this.file, this.worker);
    this.alive = false;
    if (isKept) return;
    await settledWithin(this.worker.terminate(), endGraceMs);
    this.end(() => new BackupError('internal', 'The worker was ended in the middle of its task.'));
  }

  post(message: ToWorker): void {
    this.isSpare &&= message.type === 'prepare' || (message.type === 'run' && message.task.kind === 'verify');
    this.worker.postMessage(message);
  }

  private take(message: FromWorker): void {
    const pending = this.pending.get(message.id);
    switch (message.type) {
      case 'progress':
        pending?.progress(message.progress);
        break;
      case 'turn':
        // Who gets none was cancelled, or has no server any more.
        pending?.turn().then(
          () => this.post({ type: 'turn', id: message.id }),
          () => this.post({ type: 'abort', id: message.id }),
        );
        break;
      case 'done':
        pending?.resolve(message.result as never);
        break;
      case 'failed':
        pending?.reject(fromPlainError(message.error));
        break;
    }
  }

  private end(why: (task: TransferTask) => BackupError): void {
    this.alive = false;
    for (const { task, reject } of this.pending.values()) reject(why(task));
  }
}

/** Whether it goes on beside others of its kind in one thread. Messages are read where their indexes are. */
function shares(task: TransferTask): boolean {
  return task.kind === 'messages' || ('isSmall' in task && task.isSmall === true);
}

function graceOf(task: TransferTask): number {
  return task.kind === 'restore' ? (task.farewellMs ?? abortGraceMs) + afterFarewellMs : abortGraceMs;
}

const words = {
  backup: 'backup of stream',
  tail: 'backup of stream',
  verify: 'verification of stream',
  restore: 'restore of stream',
  extract: 'extraction of stream',
  copy: 'copy of',
  messages: 'reading of stream',
} as const;

function cancelled({ kind, stream }: TransferTask, cause?: unknown): BackupError {
  return new BackupError('cancelled', `The ${words[kind]} ${stream} was cancelled.`, { cause });
}
