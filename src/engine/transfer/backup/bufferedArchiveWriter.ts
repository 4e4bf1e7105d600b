import type { Worker } from 'node:worker_threads';
import { BackupError, fromPlainError } from '../../errors';
import type { FromSpoolMessage, SpooledArchive, ToSpoolMessage, BufferedArchive } from './spoolProtocol';

interface PendingWrite {
  resolve: (archive: SpooledArchive) => void;
  reject: (error: BackupError) => void;
}

/** Tracks the small archives that are queued for the spool thread. */
export class BufferedArchiveWriter {
  private readonly pendingWrites = new Map<number, PendingWrite>();
  private lastWriteId = 0;

  constructor(private readonly worker: Worker) {
    worker.on('message', (message: FromSpoolMessage) => this.handleMessage(message));
    worker.on('error', (cause) => this.rejectAll(`: ${cause.message}`, cause));
    worker.on('exit', () => this.rejectAll('.'));
  }

  /**
   * Resolves when the archive has been verified and written, but not flushed.
   *
   * @throws BackupError if verification or writing fails
   */
  async write(archive: BufferedArchive): Promise<SpooledArchive> {
    const id = ++this.lastWriteId;
    const written = new Promise<SpooledArchive>((resolve, reject) => this.pendingWrites.set(id, { resolve, reject }));
    const message: ToSpoolMessage = { type: 'whole', id, archive };
    this.worker.postMessage(message, [archive.bytes.buffer]);
    return await written;
  }

  private handleMessage(message: FromSpoolMessage): void {
    if (message.type !== 'written' && message.type !== 'refused') return;
    const pendingWrite = this.pendingWrites.get(message.id);
    this.pendingWrites.delete(message.id);
    if (message.type === 'written') pendingWrite?.resolve(message.archive);
    else pendingWrite?.reject(fromPlainError(message.error));
  }

  private rejectAll(reason: string, cause?: unknown): void {
    const error = new BackupError('internal', `The thread that writes small archives exited unexpectedly${reason}`, {
      cause,
    });
    for (const { reject } of this.pendingWrites.values()) reject(error);
    this.pendingWrites.clear();
  }
}
