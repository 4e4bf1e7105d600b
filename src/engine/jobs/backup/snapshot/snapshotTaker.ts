import { hasRestoreMark } from '../../../config/fields/marks';
import { BackupError, skipUnlessCanceled, toBackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { isConsumerGone, isConsumerUnreachable, isSnapshotInProgress } from '../../../nats/api/serverTexts';
import type { TransferProgress } from '../../../progress';
import type { BackupTask, BackupTaskResult } from '../../../transfer/threads/transferTasks';
import { maxSmallTransfersPerWorker } from '../../../transfer/threads/workerPool';
import { retry } from '../../../util/async/retry';
import { Semaphore } from '../../../util/async/semaphore';
import { InFlightLimiter } from '../../run/inFlightLimiter';
import type { TransferSlot } from '../../run/transferSlot';
import { unavailableStreamError } from '../../server/findAssignedStream';
import { isUnreachable, readAvailability } from '../../server/streamAvailability';
import type { DataBackupRun } from '../backupRequest';
import type { ListedStream, StreamBackup } from '../buildBackupManifest';
import { mayRejectSnapshot } from '../mayRejectSnapshot';
import type { OutageRetries } from '../outageRetries';
import { estimateSnapshotBytes, maxMediumBytesInFlight, type SizeClass } from '../sizeClass';
import { acceptSnapshot, type AcceptSnapshotContext, type EarlierAttempts } from './acceptSnapshot';
import { mayNeedRewrite, type Snapshot } from './completeSnapshot';
import { retakeUntilNoBlockIsSkipped } from './skippedBlock';
import { diagnoseSnapshotError, isRetryableSnapshotError } from './snapshotErrors';
import { SnapshotWindow, type SnapshotAttempt, type WithWindow } from './snapshotWindow';

/** Default timeout between two chunks. A server with a slow disk may need more than 5 s. */
export const defaultIdleTimeoutMs = 30_000;

/** Maximum total bytes in flight for small streams. They are buffered in memory until they are written. */
const maxInFlightBytes = 4 * 1024 * 1024;
const maxConcurrentTailReads = 2;

/** Poll interval and timeout for waiting on another client's snapshot. A server may never release a snapshot. */
const busyPollIntervalMs = 1000;
const busyTimeoutMs = 15 * 60_000;
/** Time in which a server releases a snapshot that its client has aborted. */
const abortedSnapshotTimeoutMs = 10_000;

/** The place of a snapshot among the concurrent transfers. */
export interface SnapshotTurn {
  sizeClass: SizeClass;
  /** The stream's slot, if the next stream may use it while this one is compared with the server. */
  slot: TransferSlot | undefined;
}

interface TakenSnapshot {
  saved: StreamBackup;
  /** Whether the stream's files are flushed. Otherwise the caller must flush them. */
  isFlushed: boolean;
}

/** Takes the snapshots of a backup's streams and adds them to its set. */
export class SnapshotTaker {
  private readonly limiters = {
    small: new InFlightLimiter({ streams: maxSmallTransfersPerWorker, bytes: maxInFlightBytes }),
    medium: new InFlightLimiter({ streams: maxSmallTransfersPerWorker, bytes: maxMediumBytesInFlight }),
  };
  private readonly context: AcceptSnapshotContext;
  private readonly window: SnapshotWindow;

  constructor(
    private readonly run: DataBackupRun,
    private readonly requests: OutageRetries,
  ) {
    const { set, api, request, pool, emit, signal } = run;
    const { settings, encryption, consumers: withConsumers } = request;
    this.window = new SnapshotWindow(api, request);
    this.context = {
      set,
      requests,
      api,
      pool,
      settings,
      encryption,
      withConsumers,
      signal,
      recordsSequences: request.incremental === true,
      tailReadSemaphore: new Semaphore(maxConcurrentTailReads),
      log: (level, text, options) => emit({ kind: 'message', level, text, ...options }),
    };
  }

  /**
   * Takes a snapshot and retries once after a transient failure, which is common for an active stream. If the retry
   * fails because of a single consumer, takes a snapshot without consumers.
   */
  async take(backup: ListedStream, earlier: EarlierAttempts, turn: SnapshotTurn): Promise<TakenSnapshot> {
    const name = backup.info.config.name;
    const { consumers } = this.run.request;
    try {
      return await this.attemptSnapshot(backup, consumers, earlier, turn);
    } catch (thrown) {
      const error = await diagnoseSnapshotError(this.run.api, backup.info, toBackupError(thrown));
      if (mayRejectSnapshot(this.run.api, backup.info) || !isRetryableSnapshotError(error)) throw error;
      this.context.log(
        'warning',
        `Retrying the backup of stream ${name}, because the first attempt failed: ${error.message}`,
      );
    }
    await this.run.set.discardStream(name);
    await this.assertHasLeader(name);
    try {
      return await this.attemptSnapshot(backup, consumers, { isRetry: true }, turn);
    } catch (thrown) {
      const error = toBackupError(thrown);
      const problem = describeConsumerProblem(error);
      if (problem === undefined || !consumers) throw error;
      this.context.log(
        'warning',
        `A consumer of stream ${name} ${problem}. Taking a snapshot without consumers instead.`,
      );
      await this.run.set.discardStream(name);
      const consumersPastPending = error.consumer === undefined ? [] : [error.consumer];
      return await this.attemptSnapshot(backup, false, { isRetry: true, consumersPastPending }, turn);
    }
  }

  /** A leader that shuts down aborts its snapshot, and a request before the election would never get a reply. */
  private async assertHasLeader(stream: string): Promise<void> {
    const { api, request } = this.run;
    if (!api.clustered || request.configBeforePause !== undefined) return;
    const found = await readAvailability(api, stream).catch(skipUnlessCanceled);
    if (found && isUnreachable(found)) throw new BackupError('stalled', unavailableStreamError(stream).message);
  }

  /**
   * Takes one snapshot and adds it to the set.
   *
   * @param consumers Whether the snapshot includes consumers. If they were requested but are excluded, they are stored
   * in the manifest.
   */
  private async attemptSnapshot(
    backup: ListedStream,
    consumers: boolean,
    earlier: EarlierAttempts,
    { sizeClass, slot }: SnapshotTurn,
  ): Promise<TakenSnapshot> {
    const name = backup.info.config.name;
    await slot?.acquire();
    let { isRetry } = earlier;
    // Publishers must not wait for another client's snapshot. Before a retry, the server may still be ending our own.
    const getTimeoutMs = () =>
      this.run.request.configBeforePause === undefined ? busyTimeoutMs : isRetry ? abortedSnapshotTimeoutMs : 0;
    const transfer = (withWindow: WithWindow) =>
      this.retryWhileBusy(name, getTimeoutMs(), () =>
        this.transferSnapshot(backup.info, sizeClass, consumers, withWindow, isRetry),
      );
    const discard = () => {
      isRetry = true;
      return this.run.set.discardStream(name);
    };
    const takeSnapshot = () =>
      this.window.run(backup.info, transfer, async (text) => {
        this.run.emit({ kind: 'message', level: 'info', text });
        await discard();
        await this.run.server.waitUntilReachable(`The backup of stream ${name}`);
      });
    const snapshot = await retakeUntilNoBlockIsSkipped(name, takeSnapshot, { ...this.context, discard });
    // Messages that must be added to the snapshot could disappear while the next stream uses the only connection.
    if (!mayNeedRewrite(this.context, snapshot)) slot?.release();
    const saved = await acceptSnapshot(this.context, backup, snapshot, { ...earlier, isRetry });
    return { saved, isFlushed: snapshot.isFlushed };
  }

  /**
   * Runs the transfer, waiting for any snapshot by another run or client to finish. Servers before 2.15 allow only one
   * snapshot per stream at a time.
   */
  private async retryWhileBusy<T>(stream: string, timeoutMs: number, transfer: () => Promise<T>): Promise<T> {
    const waitStartTime = performance.now();
    const shouldRetry = (error: unknown, attempts: number) => {
      if (!isSnapshotInProgress(toBackupError(error)) || performance.now() - waitStartTime > timeoutMs) return false;
      const text = `The backup of stream ${stream} is waiting for another snapshot of the stream to finish.`;
      if (attempts === 1) this.run.emit({ kind: 'message', level: 'info', text });
      const emptyProgress = { bytes: 0, total: 0, archiveBytes: 0, chunks: 0 };
      this.run.emit({ kind: 'progress', progress: this.run.meter.report({ stream, phase: 'wait', ...emptyProgress }) });
      return true;
    };
    const abort = { signal: this.run.signal, what: `The backup of stream ${stream}` };
    return await retry(transfer, { delayMs: busyPollIntervalMs, abort, shouldRetry });
  }

  private async transferSnapshot(
    info: StreamInfo,
    sizeClass: SizeClass,
    consumers: boolean,
    withWindow: WithWindow,
    isRetry: boolean,
  ): Promise<Snapshot> {
    const { settings, encryption, idleTimeoutMs, configBeforePause } = this.run.request;
    const stream = info.config.name;
    const folder = await this.run.set.createStreamFolder(stream);
    const size = sizeClass === 'medium' ? estimateSnapshotBytes(info, this.run.api.rules) : info.state.bytes;
    // The first chunk immediately follows the snapshot response, so the first progress event marks the snapshot time.
    let takenAt: Date | undefined;
    const task: Omit<BackupTask, keyof SnapshotAttempt['sizes']> = {
      kind: 'backup',
      settings,
      serverVersion: this.run.api.rules.version,
      stream,
      folder,
      expectedBytes: info.state.bytes,
      noConsumers: !consumers,
      idleTimeoutMs: idleTimeoutMs ?? defaultIdleTimeoutMs,
      // A cluster never replies while a stream has no leader. A busy server gets the full time in the retry.
      replyTimeoutMs: this.run.api.clustered && !isRetry && !configBeforePause ? defaultIdleTimeoutMs : undefined,
      imported: this.run.isApiImported,
      // A snapshot that outgrows its memory buffer starts again, which would prolong a pause.
      isSmall: sizeClass !== 'large' && configBeforePause === undefined,
      mediumBytes: sizeClass === 'medium' ? size : undefined,
      configBeforePause,
      keepsRestoreMark: hasRestoreMark(info.config),
      shouldFlush: this.run.set.uploadStream === undefined,
      encryption,
      recordsSequences: this.context.recordsSequences,
    };
    const runTask = ({ sizes, onProgress, restartSignal }: SnapshotAttempt) => {
      this.run.server.assertCanStart(`The backup of stream ${stream}`);
      const progress = (value: TransferProgress) => {
        takenAt ??= new Date();
        onProgress(value);
        this.run.server.recordActivity();
        this.run.emit({ kind: 'progress', progress: this.run.meter.report(value) });
      };
      return this.run.pool.run({ ...task, ...sizes }, progress, AbortSignal.any([this.run.signal, restartSignal]));
    };
    const receive = async () => {
      // Its server may have failed during the wait for the limiter, and each unanswered request takes 30 seconds.
      await this.requests.assertMayHaveLeader(stream);
      return await withWindow(runTask);
    };
    const transferredBytesOf = ({ summary }: BackupTaskResult) => summary.archiveBytes;
    const result = await (sizeClass === 'large'
      ? receive()
      : this.limiters[sizeClass].run(size, receive, transferredBytesOf));
    // The last progress event of a large stream preceded the flush of its archive.
    if (sizeClass === 'large') this.run.server.recordActivity();
    const { chunks, summary } = result;
    const { archiveBytes, uncompressedBytes: bytes } = summary;
    // A small stream reports no intermediate progress.
    this.run.meter.report({ stream, phase: 'backup', bytes, total: info.state.bytes, archiveBytes, chunks });
    return { ...result, folder, takenAt: takenAt ?? new Date() };
  }
}

/** Returns what is wrong with a consumer, if one made a snapshot fail. */
function describeConsumerProblem(error: BackupError): string | undefined {
  // The server saves a consumer whose ack floor has passed a pending message, but cannot restore it.
  if (error.consumer !== undefined) return 'has a state that the server cannot restore';
  if (isConsumerUnreachable(error)) return 'is not responding';
  return isConsumerGone(error) ? 'was deleted during the snapshot' : undefined;
}
