import { inspectSource } from '../../backupSet/read/inspectSource';
import { fileStamp } from '../../disk/fileStamp';
import { BackupError } from '../../errors';
import type { MessageQuery } from '../../results/messageResults';
import type { RunEvent, TransferProgress } from '../../progress';
import type { MessagesTask, MessagesTaskResult, VerifyTask } from '../../transfer/threads/transferTasks';
import { WorkerPool } from '../../transfer/threads/workerPool';
import { runEvents } from '../run/runEvents';
import { RunMeter } from '../run/runMeter';
import { verifyTaskOf } from '../verify/archiveFigures';

/** Idle time after the last page read before the worker is stopped and its indexes are discarded. */
const idleTimeoutMs = 15 * 60_000;

/** A stream in a backup. */
export interface BackedUpStream {
  /** Absolute path of any source that a restore accepts. */
  source: string;
  stream: string;
}

/** Reads pages of messages from backups, using a single worker that keeps the archive indexes in memory. */
export class BackupMessages {
  private pool: WorkerPool | undefined;
  private activeReads = 0;
  private idleTimer: NodeJS.Timeout | undefined;
  /**
   * The most recently used archive. It is cached because finding a stream among thousands takes longer than reading a
   * page.
   */
  private last: (BackedUpStream & { archive: VerifyTask; stamp: string }) | undefined;

  constructor(private readonly workerFile: string) {}

  /**
   * Reads one page of messages. The first page of an archive takes as long as verifying the archive. No messages are
   * returned from a damaged archive.
   *
   * @throws BackupError `streamNotFound`, `cancelled`, or the verification error of the backup
   */
  read(
    of: BackedUpStream,
    query: MessageQuery,
    signal: AbortSignal,
  ): AsyncGenerator<RunEvent<MessagesTaskResult>, void> {
    return runEvents(async (emit) => {
      const { stream } = of;
      const task: MessagesTask = { kind: 'messages', stream, archive: await this.findArchive(of), query };
      const meter = new RunMeter('verify', [[stream, 0]]);
      const report = (progress: TransferProgress) => emit({ kind: 'progress', progress: meter.report(progress) });
      clearTimeout(this.idleTimer);
      this.activeReads += 1;
      try {
        return await (this.pool ??= new WorkerPool(this.workerFile)).run(task, report, signal);
      } catch (error) {
        this.last = undefined;
        throw error;
      } finally {
        this.activeReads -= 1;
        if (this.activeReads === 0) this.idleTimer = setTimeout(() => void this.dispose(), idleTimeoutMs).unref();
      }
    });
  }

  /** Stops the worker. The next read starts a new one. */
  async dispose(): Promise<void> {
    const { pool } = this;
    this.pool = undefined;
    clearTimeout(this.idleTimer);
    await pool?.dispose();
  }

  private async findArchive({ source, stream }: BackedUpStream): Promise<VerifyTask> {
    const { last } = this;
    const isLast = last?.source === source && last.stream === stream;
    if (isLast && last.stamp === (await fileStamp(last.archive.archivePath))) return last.archive;
    const found = (await inspectSource(source)).streams.find(({ name }) => name === stream);
    if (found === undefined) {
      throw new BackupError(
        'streamNotFound',
        `${source} contains no messages for stream ${stream}. Choose another backup.`,
      );
    }
    const archive = verifyTaskOf(found);
    this.last = { source, stream, archive, stamp: await fileStamp(archive.archivePath) };
    return archive;
  }
}
