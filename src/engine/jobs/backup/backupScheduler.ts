import { maxConcurrentFlushes } from '../../backupSet/write/writeSet';
import { toBackupError, type BackupError } from '../../errors';
import { serverCodes } from '../../nats/api/apiRequest';
import { isApiImported } from '../../nats/api/importedApi';
import { missingExportsError } from '../../nats/stream/missingExports';
import { maxSmallTransfersPerWorker } from '../../transfer/threads/workerPool';
import { EventLoopYielder } from '../../util/eventLoopYielder';
import { inParallel } from '../../util/inParallel';
import { Semaphore } from '../../util/semaphore';
import { RunMeter } from '../run/runMeter';
import { createEmptyStreamResult, createFailedStreamResult } from './backupStreams';
import type { ListedStream, StreamBackup } from './buildBackupManifest';
import { mergeIntoErrorField } from './incompleteBackup';
import { runInReplicationOrder } from './runInReplicationOrder';
import { diagnoseSnapshotError, mayRejectSnapshot } from './snapshotErrors';
import { isSmallStream, SnapshotTaker, type DataBackupRun } from './snapshotTaker';

/**
 * Schedules the data transfers of a backup. Streams run concurrently, largest first except as ordered by
 * {@link runInReplicationOrder}. Each is compared with the live server when it finishes.
 */
export class BackupScheduler {
  /** Whether snapshot data from the exporting account is blocked. Once detected for one stream, this applies to all. */
  private lacksExports = false;
  private readonly largeStreamSemaphore: Semaphore;
  /**
   * Concurrency limit for small streams. It is twice the transfer limit, so that some streams are compared with the
   * server while others are received.
   */
  private readonly smallStreamSemaphore = new Semaphore(2 * maxSmallTransfersPerWorker);
  /** Streams whose files are written but not yet flushed. */
  private readonly unflushedStreams = new Map<string, ListedStream>();
  /**
   * Helper that yields to the event loop. After cancellation, thousands of streams can finish in a row without any I/O.
   */
  private readonly yielder = new EventLoopYielder();
  private readonly snapshots: SnapshotTaker;

  private constructor(private readonly run: DataBackupRun) {
    this.snapshots = new SnapshotTaker(run);
    this.largeStreamSemaphore = new Semaphore(run.request.parallel);
  }

  /**
   * Backs up the streams and returns one entry for each, in the same order. Streams that already failed are passed
   * through.
   */
  static async backUpAll(
    run: Omit<DataBackupRun, 'meter' | 'isApiImported'>,
    backups: StreamBackup[],
  ): Promise<StreamBackup[]> {
    const readable = backups.filter(
      (backup): backup is ListedStream => backup.info !== undefined && backup.result.outcome === 'configurationOnly',
    );
    const meter = new RunMeter(
      'backup',
      readable.map(({ info }) => [info.config.name, info.state.bytes]),
    );
    const scheduler = new BackupScheduler({ ...run, meter, isApiImported: await isApiImported(run.api.connection) });
    const finishedBackups = await scheduler.schedule(readable);
    return backups.map((backup) => finishedBackups.get(backup.result.name) ?? backup);
  }

  private async schedule(readable: readonly ListedStream[]): Promise<Map<string, StreamBackup>> {
    const finishedBackups = new Map<string, StreamBackup>();
    await this.yielder.yieldIfDue();
    const largestFirst = readable.toSorted((a, b) => b.info.state.bytes - a.info.state.bytes);
    const configOf = ({ info }: ListedStream) => info.config;
    await runInReplicationOrder(largestFirst, configOf, async (backup) => {
      const name = backup.info.config.name;
      const semaphore = isSmallStream(backup.info) ? this.smallStreamSemaphore : this.largeStreamSemaphore;
      finishedBackups.set(name, await semaphore.run(() => this.backUp(backup)));
      this.run.emit({ kind: 'progress', progress: this.run.meter.end(name) });
    });
    this.run.emit({ kind: 'progress', progress: { ...this.run.meter.current(), phase: 'flush' } });
    await inParallel([...this.unflushedStreams.values()], maxConcurrentFlushes, async (backup) => {
      const failed = await this.flush(backup);
      if (failed !== undefined) finishedBackups.set(backup.info.config.name, failed);
    });
    return finishedBackups;
  }

  private async backUp(backup: ListedStream): Promise<StreamBackup> {
    const name = backup.info.config.name;
    await this.yielder.yieldIfDue();
    try {
      if (mayRejectSnapshot(this.run.api, backup.info) && !this.run.api.clustered)
        return this.skipMemoryStreamData(backup);
      if (this.lacksExports) throw missingExportsError(name, this.run.request.settings);
      await this.run.server.waitUntilReachable(`The backup of stream ${name}`);
      const { saved, isFlushed } = await this.snapshots.take(backup);
      if (!isFlushed) this.unflushedStreams.set(name, backup);
      // The stream keeps its concurrency slot until it is uploaded, which limits the temporary disk space.
      await this.run.set.uploadStream?.(name, (bytes, total) => {
        const progress = this.run.meter.report({
          stream: name,
          phase: 'store',
          bytes,
          total,
          archiveBytes: bytes,
          chunks: 0,
        });
        if (!isSmallStream(backup.info)) this.run.emit({ kind: 'progress', progress });
      });
      return saved;
    } catch (thrown) {
      const error = await diagnoseSnapshotError(this.run.api, backup.info, toBackupError(thrown));
      this.lacksExports ||= this.run.isApiImported && error.code === 'notSupported';
      // After cancellation, leave the cleanup to the set. Otherwise an unresponsive disk would be accessed once per
      // stream.
      if (error.code !== 'cancelled') await this.run.set.discardStream(name);
      this.unflushedStreams.delete(name);
      if (mayRejectSnapshot(this.run.api, backup.info) && error.serverCode === serverCodes.snapshotFailed)
        return this.skipMemoryStreamData(backup);
      return this.reportFailure(backup, error);
    }
  }

  private reportFailure(backup: ListedStream, error: BackupError): StreamBackup {
    if (error.code !== 'cancelled') this.run.emit({ kind: 'message', level: 'error', text: error.message });
    return { ...backup, result: createFailedStreamResult(backup.info.config.name, error) };
  }

  /**
   * Flushes a small stream's files to disk. This is deferred until all streams are written, because flushing many files
   * together costs little more than flushing one. After cancellation, flushes only if the streams are kept.
   *
   * @returns The failed backup, or undefined if there was no error.
   */
  private async flush(backup: ListedStream): Promise<StreamBackup | undefined> {
    if (this.run.signal.aborted && !this.run.request.keepPartial) return undefined;
    const name = backup.info.config.name;
    try {
      await this.run.set.flushStream(name);
      return undefined;
    } catch (thrown) {
      await this.run.set.discardStream(name);
      return this.reportFailure(backup, toBackupError(thrown));
    }
  }

  private skipMemoryStreamData(backup: ListedStream): StreamBackup {
    const name = backup.info.config.name;
    const text =
      `Only the configuration of stream ${name} was saved, because nats-server ${this.run.api.rules.version} cannot ` +
      'snapshot memory streams. That requires version 2.15 or later.';
    this.run.emit({ kind: 'message', level: 'warning', text });
    const errors = mergeIntoErrorField([backup.result.error, { code: 'notSupported', message: text }]);
    return { ...backup, result: { ...createEmptyStreamResult(name), ...errors } };
  }
}
