import { createHash, type Hash } from 'node:crypto';
import type { Worker } from 'node:worker_threads';
import { BackupError, fromPlainError } from '../../errors';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';
import { settledWithin } from '../../util/async/abort';
import { ByteRing } from '../threads/byteRing';
import type { FromSpoolMessage, SpooledArchive, SpoolRequest, SpoolProgress, ToSpoolMessage } from './spoolProtocol';
import { startThread } from '../../util/startThread';

/**
 * Grace period for a write in progress after cancellation. A write that takes longer is abandoned, along with its
 * thread.
 */
const abortGraceMs = 500;
/**
 * Maximum time to wait for free space in the ring buffer. After this long, the server has aborted the snapshot anyway.
 */
const fullRingTimeoutMs = 60_000;

/**
 * Manages the spool thread, which verifies and writes large archives for a transfer thread. It is started for the
 * first such archive, reused for later archives, and replaced if it hangs.
 */
export class SpoolThread {
  private worker: Worker | undefined;
  /**
   * Ring memory of the last completed archive. Shared memory does not trigger garbage collection, so a new ring for each
   * stream would accumulate.
   */
  private unusedMemory: SharedArrayBuffer | undefined;

  /** @param workerFile Script that the thread runs. */
  constructor(private readonly workerFile: string) {}

  /** Starts spooling one archive. Call `finish` or `abort` on the result before starting the next one. */
  begin(request: Omit<SpoolRequest, 'memory'>, ringBytes: number, emit: (progress: SpoolProgress) => void): Spool {
    const worker = this.start();
    const memory = ByteRing.memory(ringBytes, this.unusedMemory);
    this.unusedMemory = undefined;
    return new Spool(worker, { ...request, memory }, emit, {
      abandon: () => this.abandon(worker),
      releaseMemory: () => (this.unusedMemory = memory),
    });
  }

  /** Starts the spool thread unless it is already running, and returns it. */
  start(): Worker {
    if (this.worker !== undefined) return this.worker;
    const worker = startThread(this.workerFile, 'spool');
    const forget = () => this.forgetWorker(worker);
    // These listeners also cover a thread that dies while idle. An unhandled error event would terminate this thread
    // too.
    return (this.worker = worker.on('error', forget).on('exit', forget));
  }

  /** Frees the memory of the thread and its ring, if it has completed its last archive. */
  stopIfIdle(): void {
    if (this.worker !== undefined && this.unusedMemory !== undefined) this.abandon(this.worker);
    this.unusedMemory = undefined;
  }

  private abandon(worker: Worker): void {
    this.forgetWorker(worker);
    void worker.terminate();
  }

  private forgetWorker(worker: Worker): void {
    if (this.worker === worker) this.worker = undefined;
  }
}

interface SpoolOwner {
  /** Terminates the thread, so that it is not used for another archive. */
  abandon(): void;
  /** Reports that neither thread uses the ring any longer. */
  releaseMemory(): void;
}

/** One archive that is being streamed to disk. */
export class Spool {
  /** A promise that resolves with the error as soon as the spool thread fails. */
  readonly failed: Promise<BackupError>;
  private readonly ring: ByteRing;
  /**
   * Hash of the received data. The transfer thread computes it, because the spool thread is busier. Undefined for an
   * encrypted archive, whose hash is that of the ciphertext.
   */
  private readonly hash: Hash | undefined;
  private readonly done: Promise<SpooledArchive>;
  private readonly aborted: Promise<void>;
  private resolveFailed: (error: BackupError) => void = () => undefined;
  private resolveDone: (archive: SpooledArchive) => void = () => undefined;
  private resolveAborted: () => void = () => undefined;

  constructor(
    private readonly worker: Worker,
    private readonly request: SpoolRequest,
    private readonly emit: (progress: SpoolProgress) => void,
    private readonly owner: SpoolOwner,
  ) {
    this.hash = request.key === undefined ? createHash('sha256') : undefined;
    this.ring = new ByteRing(request.memory);
    this.failed = new Promise((resolve) => (this.resolveFailed = resolve));
    this.done = new Promise((resolve) => (this.resolveDone = resolve));
    this.aborted = new Promise((resolve) => (this.resolveAborted = resolve));
    worker.on('message', this.handleMessage).on('error', this.handleExit).on('exit', this.handleExit);
    this.post({ type: 'begin', order: request });
  }

  /** Bytes waiting to be written to disk. */
  get waiting(): number {
    return this.ring.used;
  }

  /** Bytes that can be written without blocking. */
  get room(): number {
    return this.ring.capacity - this.ring.used;
  }

  /**
   * Appends bytes to the archive. If the ring is full, blocks this thread until the disk catches up.
   *
   * @throws BackupError `stalled`
   */
  write(bytes: Uint8Array): void {
    this.hash?.update(bytes);
    if (this.ring.write(bytes, fullRingTimeoutMs)) return;
    const text = `Stream ${this.request.stream}: writing to ${this.request.folder} stalled for ${fullRingTimeoutMs / 1000} s.`;
    throw new BackupError('stalled', `${text} Check the disk, then back up the stream again.`);
  }

  /**
   * Resolves when the archive has been verified, written and flushed.
   *
   * @throws BackupError if any of these steps fails
   */
  async finish(announcement: SnapshotAnnouncement): Promise<SpooledArchive> {
    this.ring.end();
    this.post({ type: 'finish', announced: announcement, sha256: this.hash?.digest('hex') });
    const archive = await Promise.race([this.done, this.failed]);
    if (archive instanceof BackupError) throw archive;
    this.stopListening();
    this.owner.releaseMemory();
    return archive;
  }

  /**
   * Removes the partial archive. Does not wait for a hanging disk: the thread then exits when the disk responds,
   * without writing more.
   */
  async abort(): Promise<void> {
    this.ring.drop();
    this.post({ type: 'abort' });
    const hasReplied = await settledWithin(this.aborted, abortGraceMs);
    this.stopListening();
    if (!hasReplied) this.owner.abandon();
  }

  private readonly handleMessage = (message: FromSpoolMessage): void => {
    switch (message.type) {
      case 'progress':
        return this.emit(message.progress);
      case 'done':
        return this.resolveDone(message.archive);
      case 'failed':
        return this.resolveFailed(fromPlainError(message.error));
      case 'aborted':
        return this.resolveAborted();
    }
  };

  private readonly handleExit = (cause: unknown): void => {
    const reason = cause instanceof Error ? `: ${cause.message}` : '.';
    const text = `Stream ${this.request.stream}: the thread that writes its archive exited unexpectedly${reason}`;
    this.resolveFailed(new BackupError('internal', text, { cause }));
    this.resolveAborted();
  };

  private stopListening(): void {
    this.worker.off('message', this.handleMessage).off('error', this.handleExit).off('exit', this.handleExit);
  }

  private post(message: ToSpoolMessage): void {
    this.worker.postMessage(message);
  }
}
