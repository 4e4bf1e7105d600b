import { inspectSource } from '../../backupSet/read/inspectSource';
import { fileStamp } from '../../disk/fileStamp';
import { BackupError } from '../../errors';
import type { MessageQuery } from '../../messageResults';
import type { RunEvent, TransferProgress } from '../../progress';
import type { MessagesTask, MessagesTaskResult, VerifyTask } from '../../transfer/threads/transferTasks';
import { WorkerPool } from '../../transfer/threads/workerPool';
import { runEvents } from '../run/runEvents';
import { RunMeter } from '../run/runMeter';
import { verifyTaskOf } from '../verify/archiveFigures';

/** The worker ends, and its indexes with it, when no page was read for so long. */
const idleMs = 15 * 60_000;

/** A stream in a backup. */
export interface BackedUpStream {
  /** Absolute path of anything that can be restored from. */
  source: string;
  stream: string;
}

/** Reads the messages of backups a page at a time, by one worker that keeps their indexes in its memory. */
export class BackupMessages {
  private pool: WorkerPool | undefined;
  private reading = 0;
  private idle: NodeJS.Timeout | undefined;
  /** To find a stream among thousands takes longer than to read a page of it. */
  private last: (BackedUpStream & { archive: VerifyTask; stamp: string }) | undefined;

  constructor(private readonly workerFile: string) {}

  /**
   * The first page of an archive takes as long as its verification. Of one that is not whole nothing is shown.
   *
   * @throws BackupError `streamNotFound`, `cancelled`, and what is wrong with the backup
   */
  read(
    of: BackedUpStream,
    query: MessageQuery,
    signal: AbortSignal,
  ): AsyncGenerator<RunEvent<MessagesTaskResult>, void> {
    return runEvents(async (emit) => {
      const { stream } = of;
      const task: MessagesTask = { kind: 'messages', stream, archive: await this.archiveOf(of), query };
      const meter = new RunMeter('verify', [[stream, 0]]);
      const report = (progress: TransferProgress) => emit({ kind: 'progress', progress: meter.report(progress) });
      clearTimeout(this.idle);
      this.reading += 1;
      try {
        return await (this.pool ??= new WorkerPool(this.workerFile)).run(task, report, signal);
      } catch (error) {
        this.last = undefined;
        throw error;
      } finally {
        this.reading -= 1;
        if (this.reading === 0) this.idle = setTimeout(() => void this.dispose(), idleMs).unref();
      }
    });
  }

  /** Ends the worker. The next page starts another. */
  async dispose(): Promise<void> {
    const { pool } = this;
    this.pool = undefined;
    clearTimeout(this.idle);
    await pool?.dispose();
  }

  private async archiveOf({ source, stream }: BackedUpStream): Promise<VerifyTask> {
    const { last } = this;
    const isLast = last?.source === source && last.stream === stream;
    if (isLast && last.stamp === (await fileStamp(last.archive.archivePath))) return last.archive;
    const found = (await inspectSource(source)).streams.find(({ name }) => name === stream);
    if (found === undefined) {
      throw new BackupError(
        'streamNotFound',
        `${source} holds no messages of stream ${stream}. Choose another backup.`,
      );
    }
    const archive = verifyTaskOf(found);
    this.last = { source, stream, archive, stamp: await fileStamp(archive.archivePath) };
    return archive;
  }
}
