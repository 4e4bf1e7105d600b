import { inspectSource } from '../../backupSet/read/inspectSource';
import { readFileFingerprint } from '../../disk/readFileFingerprint';
import { BackupError } from '../../errors';
import type { MessageQuery } from '../../results/messageResults';
import type { RunEvent, TransferProgress } from '../../progress';
import type { MessagesTask, MessagesTaskResult, VerifyTask } from '../../transfer/threads/transferTasks';
import { runEvents } from '../run/runEvents';
import { RunMeter } from '../run/runMeter';
import { buildVerifyTask } from '../verify/archiveStatistics';
import { IdleWorkerPool } from './idleWorkerPool';

/** A stream in a backup. */
export interface BackedUpStream {
  /** Absolute path of any source that a restore accepts. */
  source: string;
  stream: string;
}

/** Reads pages of messages from backups, using a single worker that keeps the archive indexes in memory. */
export class BackupMessageReader {
  private readonly workers: IdleWorkerPool;
  /**
   * The most recently used archive. It is cached because finding a stream among thousands takes longer than reading a
   * page.
   */
  private cachedArchive: (BackedUpStream & { archive: VerifyTask; stamp: string }) | undefined;

  constructor(workerFile: string) {
    this.workers = new IdleWorkerPool(workerFile);
  }

  /**
   * Reads one page of messages. The first page of an archive takes as long as verifying the archive. No messages are
   * returned from a damaged archive.
   *
   * @throws BackupError `streamNotFound`, `cancelled`, or the verification error of the backup
   */
  read(
    backedUpStream: BackedUpStream,
    query: MessageQuery,
    signal: AbortSignal,
  ): AsyncGenerator<RunEvent<MessagesTaskResult>, void> {
    return runEvents(async (emit) => {
      const { stream } = backedUpStream;
      const task: MessagesTask = { kind: 'messages', stream, archive: await this.findArchive(backedUpStream), query };
      const meter = new RunMeter('verify', [[stream, 0]]);
      const reportProgress = (progress: TransferProgress) =>
        emit({ kind: 'progress', progress: meter.report(progress) });
      try {
        return await this.workers.use((pool) => pool.run(task, reportProgress, signal));
      } catch (error) {
        this.cachedArchive = undefined;
        throw error;
      }
    });
  }

  /** Stops the worker. The next read starts a new one. */
  async dispose(): Promise<void> {
    await this.workers.dispose();
  }

  private async findArchive({ source, stream }: BackedUpStream): Promise<VerifyTask> {
    const { cachedArchive: last } = this;
    const isCached = last?.source === source && last.stream === stream;
    if (isCached && last.stamp === (await readFileFingerprint(last.archive.archivePath))) return last.archive;
    const found = (await inspectSource(source)).streams.find(({ name }) => name === stream);
    if (found === undefined) {
      throw new BackupError(
        'streamNotFound',
        `${source} contains no messages for stream ${stream}. Choose another backup.`,
      );
    }
    const archive = buildVerifyTask(found);
    this.cachedArchive = { source, stream, archive, stamp: await readFileFingerprint(archive.archivePath) };
    return archive;
  }
}
