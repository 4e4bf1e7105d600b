import { maxConcurrentFlushes } from '../../backupSet/write/writeSet';
import { toBackupError, type BackupError } from '../../errors';
import { serverCodes } from '../../nats/api/apiRequest';
import { isApiImported } from '../../nats/api/importedApi';
import { mayCrossLeafNode } from '../../nats/api/leafNodeRoute';
import { missingExportsError } from '../../nats/stream/missingExports';
import type { NextStep } from '../../nextStep';
import { maxSmallTransfersPerWorker } from '../../transfer/threads/workerPool';
import { EventLoopYielder } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import { Semaphore } from '../../util/async/semaphore';
import { isCommandLine } from '../../util/userTerms';
import { RunMeter } from '../run/runMeter';
import { TransferSlot } from '../run/transferSlot';
import type { DataBackupRun } from './backupRequest';
import { createEmptyStreamResult, createFailedStreamResult } from './backupStreams';
import type { ListedStream, StreamBackup } from './buildBackupManifest';
import { mergeIntoErrorField } from './incompleteBackup';
import { estimateNewBytes } from './increments/backUpThroughConsumer';
import type { FindPredecessor } from './increments/findPredecessors';
import { IncrementTaker, type PlannedIncrement } from './increments/incrementTaker';
import { removeDeadReaders } from './increments/removeDeadReaders';
import { mayRejectSnapshot } from './mayRejectSnapshot';
import { OutageRetries } from './outageRetries';
import { runInReplicationOrder } from './runInReplicationOrder';
import { classifyBytes, classifySnapshot, maxMediumBytesInFlight, type SizeClass } from './sizeClass';
import { diagnoseSnapshotError } from './snapshot/snapshotErrors';
import { SnapshotTaker, type SnapshotTurn } from './snapshot/snapshotTaker';

type TransferKind = 'snapshot' | 'increment';

/**
 * Schedules the data transfers of a backup. Streams run concurrently, largest first except as ordered by
 * {@link runInReplicationOrder}. Each is compared with the live server when it finishes.
 */
export class BackupScheduler {
  /** Whether snapshot data from the exporting account is blocked. Once detected for one stream, this applies to all. */
  private lacksExports = false;
  /**
   * Limit of `parallel` on the connections of large and medium streams. Each can fill a slow network, and a server drops a
   * connection that gets too small a share of it.
   */
  private readonly connectionSemaphore: Semaphore;
  /** Functions that acquire the connection that the medium streams of one kind share. */
  private readonly joinMediumConnection: Record<TransferKind, () => Promise<() => void>>;
  /**
   * Concurrency limit for small streams. It is twice the transfer limit, so that some streams are compared with the
   * server while others are received.
   */
  private readonly smallStreamSemaphore = new Semaphore(2 * maxSmallTransfersPerWorker);
  /** Limit on the bytes of medium streams, which is twice the transfer limit for the same reason. */
  private readonly mediumStreamSemaphore = new Semaphore(2 * maxMediumBytesInFlight);
  /** Streams whose files were flushed when they were written. */
  private readonly flushedStreams = new Set<string>();
  /**
   * Helper that yields to the event loop. After cancellation, thousands of streams can finish in a row without any I/O.
   */
  private readonly yielder = new EventLoopYielder();
  private readonly snapshots: SnapshotTaker;
  private readonly increments: IncrementTaker;
  private readonly retries: OutageRetries;

  private constructor(
    private readonly run: DataBackupRun,
    private readonly findPredecessor: FindPredecessor | undefined,
  ) {
    this.retries = new OutageRetries(run);
    this.snapshots = new SnapshotTaker(run, this.retries);
    this.increments = new IncrementTaker(run, this.retries);
    this.connectionSemaphore = new Semaphore(run.request.parallel);
    this.joinMediumConnection = {
      snapshot: this.connectionSemaphore.createGroup(),
      increment: this.connectionSemaphore.createGroup(),
    };
  }

  /**
   * Backs up the streams and returns one entry for each, in the same order. Streams that already failed are passed
   * through.
   *
   * @param findPredecessor Present if increments were requested.
   */
  static async backUpAll(
    run: Omit<DataBackupRun, 'meter' | 'isApiImported'>,
    backups: StreamBackup[],
    findPredecessor?: FindPredecessor,
  ): Promise<StreamBackup[]> {
    const readable = backups.filter(
      (backup): backup is ListedStream => backup.info !== undefined && backup.result.outcome === 'configurationOnly',
    );
    const meter = new RunMeter(
      run.set.uploadStream === undefined ? 'backup' : ['backup', 'store'],
      readable.map(({ info }) => [info.config.name, info.state.bytes]),
    );
    const scheduler = new BackupScheduler(
      { ...run, meter, isApiImported: await isApiImported(run.api.connection) },
      findPredecessor,
    );
    await removeDeadReaders(scheduler.run, readable);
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
      finishedBackups.set(name, await this.backUp(backup));
      this.run.emit({ kind: 'progress', progress: this.run.meter.end(name) });
    });
    this.run.emit({ kind: 'progress', progress: { ...this.run.meter.current(), phase: 'flush' } });
    const unflushed = readable.filter(
      ({ result: { name } }) =>
        finishedBackups.get(name)?.result.outcome === 'backedUp' && !this.flushedStreams.has(name),
    );
    await inParallel(unflushed, maxConcurrentFlushes, async (backup) => {
      const failed = await this.flush(backup);
      if (failed !== undefined) finishedBackups.set(backup.info.config.name, failed);
    });
    return finishedBackups;
  }

  /** Takes an increment if that was requested and is possible, and otherwise a full backup. */
  private async backUp(backup: ListedStream): Promise<StreamBackup> {
    const {
      run: { api },
      findPredecessor,
    } = this;
    const plan = findPredecessor && (await this.increments.plan(backup, findPredecessor));
    const increment = typeof plan === 'object' ? await this.takeIncrement(plan) : plan;
    if (typeof increment === 'object') return increment;
    const sizeClass = classifySnapshot(backup.info, api.rules);
    const full = await this.transfer<never>(backup, 'snapshot', sizeClass, backup.info.state.bytes, (isRetry, turn) =>
      this.takeFullBackup(backup, isRetry || typeof plan === 'object', turn),
    );
    if (increment === undefined || full.result.outcome !== 'backedUp') return full;
    this.run.emit({
      kind: 'message',
      level: 'info',
      text: `Full backup of ${full.result.name}: ${increment}`,
      brief: '',
    });
    return { ...full, result: { ...full.result, fullBecause: increment } };
  }

  private takeIncrement(plan: PlannedIncrement): Promise<StreamBackup | string> {
    const bytes = estimateNewBytes(plan);
    return this.transfer(plan.backup, 'increment', classifyBytes(bytes), bytes, (isRetry, { sizeClass }) =>
      this.increments.take(plan, sizeClass, isRetry),
    );
  }

  /** @param isRetry Whether an increment or a snapshot was attempted. */
  private async takeFullBackup(backup: ListedStream, isRetry: boolean, turn: SnapshotTurn): Promise<StreamBackup> {
    const { api, set } = this.run;
    if (!mayRejectSnapshot(api, backup.info)) return await this.takeSnapshot(backup, isRetry, turn);
    const read = await this.increments.readMemoryStream(backup, isRetry);
    if (typeof read === 'object') return read;
    if (!api.clustered) return this.skipMemoryStreamData(backup, read);
    try {
      return await this.takeSnapshot(backup, isRetry, turn);
    } catch (error) {
      if (toBackupError(error).serverCode !== serverCodes.snapshotFailed) throw error;
      await set.discardStream(backup.info.config.name);
      return this.skipMemoryStreamData(backup, read);
    }
  }

  private async takeSnapshot(backup: ListedStream, isRetry: boolean, turn: SnapshotTurn): Promise<StreamBackup> {
    if (this.lacksExports) throw missingExportsError(backup.info.config.name, this.run.request.settings);
    const { saved, isFlushed } = await this.snapshots.take(backup, { isRetry }, turn);
    if (isFlushed) this.flushedStreams.add(saved.result.name);
    return saved;
  }

  /** Runs `take` in a concurrency slot, and uploads its files. An error becomes the stream's result. */
  private async transfer<Declined extends string>(
    backup: ListedStream,
    kind: TransferKind,
    classBySize: SizeClass,
    bytes: number,
    take: (isRetry: boolean, turn: SnapshotTurn) => Promise<StreamBackup | Declined>,
  ): Promise<StreamBackup | Declined> {
    const name = backup.info.config.name;
    const mayOverlap = classBySize === 'small' || (await this.mayOverlap(backup));
    const sizeClass = mayOverlap ? classBySize : 'large';
    const slot = this.createSlot(kind, sizeClass, bytes);
    // The stream keeps its concurrency slot until it is uploaded, which limits the temporary disk space.
    const mayReleaseSlot = mayOverlap && sizeClass === 'large' && this.run.set.uploadStream === undefined;
    const turn = { sizeClass, slot: mayReleaseSlot ? slot : undefined };
    await slot.acquire();
    try {
      await this.yielder.yieldIfDue();
      const saved = await this.retries.transfer(backup.info, sizeClass, (isRetry) => take(isRetry, turn));
      if (typeof saved === 'object' && saved.result.outcome === 'backedUp') await this.upload(name, sizeClass);
      return saved;
    } catch (thrown) {
      const error = await diagnoseSnapshotError(this.run.api, backup.info, toBackupError(thrown));
      this.lacksExports ||= this.run.isApiImported && error.code === 'notSupported';
      // After cancellation, leave the cleanup to the set. Otherwise an unresponsive disk would be accessed once per
      // stream.
      if (error.code !== 'cancelled') await this.run.set.discardStream(name);
      return this.reportFailure(backup, error);
    } finally {
      slot.release();
    }
  }

  /**
   * Returns whether a stream that is not small may be in progress in addition to the `parallel` ones. A leaf node connection is
   * shared with other clients and must not fail. The operation that takes a safety backup limits the transfers itself. A
   * memory stream may have to be read through a consumer.
   */
  private async mayOverlap({ info }: ListedStream): Promise<boolean> {
    const { api, request } = this.run;
    return request.safety === undefined && !mayRejectSnapshot(api, info) && !(await mayCrossLeafNode(api, info));
  }

  private createSlot(kind: TransferKind, sizeClass: SizeClass, bytes: number): TransferSlot {
    if (sizeClass === 'medium')
      return new TransferSlot(async () => {
        const leaveConnection = await this.joinMediumConnection[kind]();
        const releaseBytes = await this.mediumStreamSemaphore.acquire(bytes);
        return () => {
          releaseBytes();
          leaveConnection();
        };
      });
    const semaphore = sizeClass === 'small' ? this.smallStreamSemaphore : this.connectionSemaphore;
    return new TransferSlot((isUrgent) => semaphore.acquire(1, isUrgent));
  }

  private async upload(stream: string, sizeClass: SizeClass): Promise<void> {
    await this.run.set.uploadStream?.(stream, (bytes, total) => {
      const progress = this.run.meter.report({ stream, phase: 'store', bytes, total, archiveBytes: bytes, chunks: 0 });
      if (sizeClass !== 'small') this.run.emit({ kind: 'progress', progress });
    });
  }

  private reportFailure(backup: ListedStream, error: BackupError): StreamBackup {
    // Only the end of the run shows whether a deleted stream is a failure.
    if (error.code !== 'cancelled' && error.code !== 'streamNotFound')
      this.run.emit({ kind: 'message', level: 'error', text: error.message });
    return { ...backup, result: createFailedStreamResult(backup.info.config.name, error) };
  }

  /**
   * Flushes the files of a small or medium stream. This is deferred until all streams are written, because flushing many
   * files together costs little more than flushing one. After cancellation, flushes only if the streams are kept.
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

  /** @param obstacle Sentences that explain why the stream was not read through a consumer. */
  private skipMemoryStreamData(backup: ListedStream, obstacle: string): StreamBackup {
    const { name } = backup.info.config;
    const isRegular = this.run.request.safety === undefined;
    const text =
      `Only the configuration of stream ${name} was saved, because nats-server ${this.run.api.rules.version} cannot ` +
      `snapshot memory streams. That requires version 2.15 or later. ${obstacle}` +
      (isRegular ? ' If you do not need its messages, exclude the stream.' : '');
    const step: NextStep = { kind: 'repeatBackup', exclude: [name] };
    this.run.emit({ kind: 'message', level: 'warning', text });
    const errors = mergeIntoErrorField([
      backup.result.error,
      { code: 'notSupported', message: text, ...(isRegular && isCommandLine() && { steps: [step] }) },
    ]);
    return { ...backup, result: { ...createEmptyStreamResult(name), ...errors } };
  }
}
