import type { SourceStream } from '../../backupSet/read/source';
import { BackupError } from '../../errors';
import type { MessageQuery } from '../../results/messageResults';
import { readStoredFingerprint } from '../../storage/storedFiles';
import type { MessagesTask, MessagesTaskResult } from '../../transfer/threads/transferTasks';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { RunMeter } from '../run/runMeter';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import type { OpenedBackup } from '../source/openBackup';
import { IdleWorkerPool } from './idleWorkerPool';

/** A stream in a backup. */
export interface BackedUpStream {
  /** Absolute path of any source that a restore accepts. */
  source: string;
  stream: string;
}

/** Reads pages of messages from backups, using a single worker that keeps the archive indexes in memory. */
export class BackupMessageReader {
  private readonly workers = new IdleWorkerPool();
  /**
   * The most recently used archive. It is cached because finding a stream among thousands takes longer than reading a
   * page.
   */
  private cachedArchive: (BackedUpStream & { found: SourceStream; stamp: string }) | undefined;

  /**
   * Reads one page of messages. The first page of an archive takes as long as verifying the archive. No messages are
   * returned from a damaged archive.
   *
   * @throws BackupError `streamNotFound`, `cancelled`, or the verification error of the backup
   */
  async read(backedUpStream: BackedUpStream, query: MessageQuery, ctx: OperationContext): Promise<MessagesTaskResult> {
    const { stream } = backedUpStream;
    const backup = this.workers.open(backedUpStream.source);
    const found = await this.findStream(backup, stream, ctx.signal);
    const meter = new RunMeter('verify', [[stream, 0]]);
    try {
      return await backup.use(async () => {
        const archives = await backup.fetch([found], ctx);
        const task: MessagesTask = {
          kind: 'messages',
          stream,
          archive: buildVerifyTask(archives.toLocal(found)),
          query,
        };
        return await this.workers.use(ctx, (pool) =>
          pool.run(task, (progress) => reportProgress(ctx, meter.report(progress)), ctx.signal),
        );
      });
    } catch (error) {
      this.cachedArchive = undefined;
      throw error;
    }
  }

  /** Stops the worker. The next read starts a new one. */
  async dispose(): Promise<void> {
    await this.workers.dispose();
  }

  private async findStream(backup: OpenedBackup, stream: string, signal: AbortSignal): Promise<SourceStream> {
    const source = backup.path;
    const { cachedArchive: last } = this;
    const readStamp = (found: SourceStream) => readStoredFingerprint(buildVerifyTask(found).archivePath);
    const isCached = last?.source === source && last.stream === stream;
    if (isCached && last.stamp === (await readStamp(last.found))) return last.found;
    const found = (await backup.inspect([stream], signal)).streams.find(({ name }) => name === stream);
    if (found === undefined) {
      throw new BackupError(
        'streamNotFound',
        `${source} contains no messages for stream ${stream}. Choose another backup.`,
      );
    }
    this.cachedArchive = { source, stream, found, stamp: await readStamp(found) };
    return found;
  }
}
