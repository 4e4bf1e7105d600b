import { createHash } from 'node:crypto';
import type { Worker } from 'node:worker_threads';
import { BackupError, fromPlainError } from '../../errors';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';
import { untilAborted } from '../../util/abort';
import { settledWithin } from '../../util/withTimeout';
import { ByteRing } from '../threads/byteRing';
import type { FromSpool, SpooledArchive, SpoolOrder, SpoolProgress, ToSpool, WholeArchive } from './spoolProtocol';
import { startThread } from '../threads/startThread';
import { WholeArchives } from './wholeArchives';

/** After a cancel a write that is under way may end; one that hangs is left to itself, with its thread. */
const abortGraceMs = 500;
/** A server that does not wait for us has given up by then. */
const fullRingMs = 60_000;

/** The thread behind the one that receives: made for the first archive, used for all, replaced when it hangs. */
export class SpoolThread {
  private worker: Worker | undefined;
  private readonly whole = new WeakMap<Worker, WholeArchives>();

  /** @param workerFile what the thread runs */
  constructor(private readonly workerFile: string) {}

  /** Starts one archive. It ends with `finish` or `abort`, before the next one starts. */
  begin(order: Omit<SpoolOrder, 'memory'>, ringBytes: number, emit: (progress: SpoolProgress) => void): Spool {
    const worker = this.start();
    return new Spool(worker, { ...order, memory: ByteRing.memory(ringBytes) }, emit, () => this.giveUp(worker));
  }

  /**
   * Has a small archive checked and written that came whole; several may wait. After a cancel nothing more is written, unless the
   * disk hangs.
   *
   * @throws BackupError what was wrong with it
   */
  async write(archive: WholeArchive, signal: AbortSignal): Promise<SpooledArchive> {
    const worker = this.start();
    const archives = this.whole.get(worker) ?? new WholeArchives(worker);
    this.whole.set(worker, archives);
    const written = archives.write(archive);
    try {
      return await untilAborted(written, signal, `The backup of stream ${archive.stream}`);
    } catch (error) {
      if (!(await settledWithin(written, abortGraceMs))) this.giveUp(worker);
      throw error;
    }
  }

  /** Starts the thread, unless it runs: it takes as long as a connection, so both are begun together. */
  start(): Worker {
    if (this.worker !== undefined) return this.worker;
    const worker = startThread(this.workerFile, 'spool');
    const forget = () => this.forget(worker);
    // Also for a thread that dies while it has nothing to do: an error without a listener would end this one too.
    return (this.worker = worker.on('error', forget).on('exit', forget));
  }

  private giveUp(worker: Worker): void {
    this.forget(worker);
    void worker.terminate();
  }

  private forget(worker: Worker): void {
    if (this.worker === worker) this.worker = undefined;
  }
}

/** One archive on its way to the disk. */
export class Spool {
  /** Resolves with what went wrong behind the ring, at once. */
  readonly failed: Promise<BackupError>;
  private readonly ring: ByteRing;
  /** Of what comes from the server: the thread behind the ring has the most to do. */
  private readonly hash = createHash('sha256');
  private readonly done: Promise<SpooledArchive>;
  private readonly aborted: Promise<void>;
  private resolveFailed: (error: BackupError) => void = () => undefined;
  private resolveDone: (archive: SpooledArchive) => void = () => undefined;
  private resolveAborted: () => void = () => undefined;

  /** @param giveUp ends the thread: no other archive goes there */
  constructor(
    private readonly worker: Worker,
    private readonly order: SpoolOrder,
    private readonly emit: (progress: SpoolProgress) => void,
    private readonly giveUp: () => void,
  ) {
    this.ring = new ByteRing(order.memory);
    this.failed = new Promise((resolve) => (this.resolveFailed = resolve));
    this.done = new Promise((resolve) => (this.resolveDone = resolve));
    this.aborted = new Promise((resolve) => (this.resolveAborted = resolve));
    worker.on('message', this.take).on('error', this.end).on('exit', this.end);
    this.post({ type: 'begin', order });
  }

  /** Bytes that wait for the disk. */
  get waiting(): number {
    return this.ring.used;
  }

  /** Bytes that can be taken without waiting. */
  get room(): number {
    return this.ring.capacity - this.ring.used;
  }

  /**
   * Takes the next bytes. Without room it waits for the disk, and this thread does nothing else meanwhile.
   *
   * @throws BackupError `stalled`
   */
  write(bytes: Uint8Array): void {
    this.hash.update(bytes);
    if (this.ring.write(bytes, fullRingMs)) return;
    const text = `Stream ${this.order.stream}: ${this.order.folder} took nothing for ${fullRingMs / 1000} s.`;
    throw new BackupError('stalled', `${text} Check its disk, then back the stream up again.`);
  }

  /** Resolves when the archive is proved, written and flushed. @throws BackupError what was wrong with it */
  async finish(announced: SnapshotAnnouncement): Promise<SpooledArchive> {
    this.ring.end();
    this.post({ type: 'finish', announced, sha256: this.hash.digest('hex') });
    const archive = await Promise.race([this.done, this.failed]);
    if (archive instanceof BackupError) throw archive;
    this.stopListening();
    return archive;
  }

  /** Removes what was written. A disk that hangs is not waited for: its thread ends when it answers, and writes no more. */
  async abort(): Promise<void> {
    this.ring.drop();
    this.post({ type: 'abort' });
    const answers = await settledWithin(this.aborted, abortGraceMs);
    this.stopListening();
    if (!answers) this.giveUp();
  }

  private readonly take = (message: FromSpool): void => {
    switch (message.type) {
      case 'progress':
        return this.emit(message.progress);
      case 'done':
        return this.resolveDone(message.archive);
      case 'failed':
        return this.resolveFailed(fromPlainError(message.error));
      case 'aborted':
        return this.resolveAborted();
      case 'written':
      case 'refused':
        // Of an archive that came whole.
        return;
    }
  };

  private readonly end = (cause: unknown): void => {
    const why = cause instanceof Error ? `: ${cause.message}` : '.';
    const text = `Stream ${this.order.stream}: the thread that writes its archive ended${why}`;
    this.resolveFailed(new BackupError('internal', text, { cause }));
    this.resolveAborted();
  };

  private stopListening(): void {
    this.worker.off('message', this.take).off('error', this.end).off('exit', this.end);
  }

  private post(message: ToSpool): void {
    this.worker.postMessage(message);
  }
}
