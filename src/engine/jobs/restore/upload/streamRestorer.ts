import { adaptConsumer } from '../../../config/fields/consumerSettings';
import { BackupError, toPlainError } from '../../../errors';
import type { StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isStalledRestore } from '../../../nats/api/serverTexts';
import { stepsFieldOf } from '../../../nextStep';
import type { StreamRestoreResult } from '../../../results/runResults';
import type {
  RestoreTaskFailure,
  RestoreTaskResult,
  RestoreTaskSuccess,
} from '../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { onAbort, throwIfAborted } from '../../../util/async/abort';
import { poll } from '../../../util/async/retry';
import { formatBytes, withFinalPeriod } from '../../../util/text/format';
import { TakenOverError } from '../../journal/takeover';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import type { RunMeter } from '../../run/runMeter';
import type { TransferSlot } from '../../run/transferSlot';
import { findLiveStream } from '../../server/findAssignedStream';
import { omitStreamFromIdentity, type KnownServer } from '../../server/knownServer';
import { isFailedDial, isOutage } from '../../server/outages';
import { Reconnection } from '../../server/reconnection';
import { retryRequest } from '../../server/retryRequest';
import type { ServerLockHandle } from '../../server/serverLock';
import {
  describeLimitToReset,
  findRelaxedLimits,
  withRelaxedLimits,
  type RelaxedLimit,
} from '../checks/findRelaxedLimits';
import { buildAddedConsumers } from '../plan/addOmittedConsumers';
import { startsWithArchiveData } from '../plan/archiveData';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import { withContent, type UploadedStream } from '../plan/copyUpload';
import { createPlacementRetry } from '../plan/probePlacement';
import {
  archivePathOf,
  createFailedResult,
  createNotRestoredResult,
  listDurableConsumers,
  type PlannedStream,
  type PlannedUpload,
  type RestorePlan,
  type RestoreRequest,
} from '../plan/restorePlan';
import { storageReportDelayMs } from '../plan/space/spaceProbe';
import { classifyLeftover, isLoadedFromExistingFiles } from './attempts/classifyLeftover';
import { cleanUpFailedRestore, describeLeftBehind, listCompletionSteps } from './attempts/cleanUpFailedRestore';
import { FinalStateDetector } from './attempts/finalStateDetector';
import { removeUnstartedUpload } from './attempts/removeUnstartedUpload';
import { removeUpload, type Cleanup } from './attempts/removeUpload';
import { UploadAttempts } from './attempts/uploadAttempts';
import {
  canceledError,
  describeFailure,
  explainTakenName,
  loadedFromFilesError,
  withSourceAddress,
} from './attempts/uploadErrors';
import { awaitFollowerStep } from './awaitFollowerStep';
import type { RestoreSuccessReply } from './compareRestoredStream';
import { createCheckedRetry } from './createCheckedRetry';
import { restoreWithOriginResets } from './resetOriginConsumers';
import { RestoreFinisher } from './restoreFinisher';
import { isSmallUpload } from './restoreScheduler';
import { restoreWithFollowerStarts } from './resumeFollowers';
import { TemporaryLimits } from './temporaryLimits';

/** Grace period after cancellation for querying the stream's state on the server. */
const queryGraceMs = 1500;
/** Grace period after cancellation for removing a leftover, and for setting limits back. */
const cleanupGraceMs = 10_000;
const cleanupAbortReplyTimeoutMs = 3000;

/** The shared resources that one stream needs for its upload. Both are still held during the cleanup after a failure. */
interface UploadPermits {
  /** The server lock. It is acquired when the upload starts, and released once the stream is restored. */
  lock: ServerLockHandle;
  /** Undefined if the stream runs alone. */
  slot: TransferSlot | undefined;
}

/**
 * Restores the individual streams of a run: uploads each archive, waits for the server to recover it, compares the
 * result with the backup, and handles the leftovers of a failure.
 */
export class StreamRestorer {
  private readonly querySignal: AbortSignal;
  private readonly cleanupSignal: AbortSignal;
  private readonly finisher: RestoreFinisher;
  /** Undefined after a deletion, which is rolled back after an outage, so that the publishers wait no longer. */
  private readonly reconnection: Reconnection | undefined;
  private readonly checkedRetry: typeof retryRequest;
  private readonly disk: { hasStalled: boolean };

  constructor(
    private readonly api: JetStreamApi,
    private readonly request: RestoreRequest & { server: KnownServer },
    private readonly plan: RestorePlan,
    private readonly pool: WorkerPool,
    private readonly meter: RunMeter,
    private readonly ctx: OperationContext,
  ) {
    this.querySignal = createDelayedSignal(ctx.signal, queryGraceMs);
    this.cleanupSignal = createDelayedSignal(ctx.signal, cleanupGraceMs);
    this.disk = request.disk ?? { hasStalled: false };
    const names = plan.streams.map(({ name }) => name);
    const { plainRestore } = request.server.evidence ?? {};
    const streams = plainRestore ?? { planned: names, restored: new Set<string>() };
    if (!request.followsDeletion)
      this.reconnection = new Reconnection(api, request.server.created, ctx.signal, request.serverAwayMs, streams);
    const { assertOwner } = request;
    const server = omitStreamFromIdentity(request.server, ...names);
    const retry = createCheckedRetry(api, server, assertOwner && !plainRestore ? undefined : this.reconnection);
    this.checkedRetry = retry;
    this.finisher = new RestoreFinisher(api, pool, ctx, this.querySignal, this.cleanupSignal, request, retry);
  }

  /** Restores one stream. Never throws: failures are reported in the result. */
  async restore(planned: PlannedStream, permits: UploadPermits): Promise<StreamRestoreResult> {
    const { upload } = planned;
    if (upload === undefined) return createNotRestoredResult(planned);
    const followsDeletion = this.request.followsDeletion === true;
    const attempts = new UploadAttempts(this.api, { ...planned, upload }, followsDeletion);
    const result = await this.attempt(await attempts.chooseFirst(this.disk.hasStalled), attempts, permits);
    if (result.outcome === 'restored') await awaitFollowerStep('reconnect', planned, permits.slot, this.ctx);
    return result;
  }

  /** Prepares the followers for each attempt, because they may have read from the previous one. */
  private async attempt(
    planned: UploadedStream,
    attempts: UploadAttempts,
    permits: UploadPermits,
  ): Promise<StreamRestoreResult> {
    // The upload of a stream that was deleted for it must not wait for another stream.
    await awaitFollowerStep('disconnect', planned, this.request.followsDeletion ? undefined : permits.slot, this.ctx);
    await permits.slot?.acquire();
    return await restoreWithFollowerStarts(this.api, planned, (adjusted) =>
      restoreWithOriginResets(this.api, adjusted, () => this.uploadAndFinish(adjusted, attempts, permits)),
    );
  }

  private async uploadAndFinish(
    planned: UploadedStream,
    attempts: UploadAttempts,
    permits: UploadPermits,
  ): Promise<StreamRestoreResult> {
    const { name, upload, variants: [variant] = [] } = planned;
    const { summary, source } = upload;
    const { temporaryRetention, liftedLimits = [] } = findUploadMethod(upload) ?? {};
    const isKept = ({ field }: RelaxedLimit) => !liftedLimits.some((lifted) => lifted.field === field);
    const limits = [
      ...findRelaxedLimits({ ...upload, missingConsumers: source.missingConsumers }, this.api).filter(isKept),
      ...(temporaryRetention ? [temporaryRetention, ...liftedLimits] : []),
      ...(variant?.limits.every(isKept) ? variant.limits : []),
    ];
    const temporary = new TemporaryLimits(upload, limits);
    // Only repeating a closed plain restore can finish it, so a record would offer a resolution that does not work.
    if (upload.openConfig && planned.isClosed && !planned.isRepair && !this.request.followsDeletion)
      temporary.deferRecord(this.request, this.ctx.emit, this.api.rules.supportsClosedUpload);
    else await temporary.record(this.request, this.ctx.emit, this.api.rules.supportsClosedUpload);
    const uploadResult = withSourceAddress(await this.uploadOncePlaced(planned, upload, limits, permits.lock), upload);
    if (
      uploadResult.error === undefined ||
      classifyLeftover(uploadResult, summary.format, this.api.clustered) !== 'nothing'
    )
      this.request.onReadable?.(summary.lastSeq);
    const { error } = uploadResult;
    if (error === undefined) await permits.lock.release();
    this.disk.hasStalled ||= error !== undefined && isStalledRestore(error);
    const hasReturned =
      error !== undefined && isOutage(error) && (await this.reconnection?.awaitReturn(error)) === true;
    // After a takeover, a stream of this name is not from this upload, and must be neither changed nor deleted.
    const ownership = await this.request.assertOwner?.(this.api).catch((error: unknown) => error);
    if (ownership instanceof TakenOverError) {
      await temporary.abandon({ keepsRecord: false });
      return createFailedResult(planned, ownership);
    }
    const sent = uploadResult.converted ? withContent(planned, uploadResult.converted) : planned;
    const reply = await this.awaitSuccess(sent, uploadResult);
    if ('error' in reply)
      return await this.handleFailure(planned, { ...reply, hasReturned }, temporary, attempts, permits);
    await permits.lock.release();
    // A standalone server has no timers to wait for, and the next transfer would only delay the opening of a live stream.
    if (this.api.clustered || !planned.exists) permits.slot?.release({ hasArrived: true });
    const result = await this.finisher.finish(sent, sent.upload, { ...reply, limits }, temporary);
    const shouldRepeat = !this.ctx.signal.aborted && attempts.shouldRepeat(planned, result);
    if (shouldRepeat && (await removeUpload(this.api, upload, this.cleanupOf(name)).catch(() => false))) {
      const text = `The cluster deleted the consumers of stream ${name} during its upload. Uploading it again.`;
      this.ctx.emit({ kind: 'message', level: 'warning', text });
      return await this.attempt(planned, attempts, permits);
    }
    // A closed upload can still be deleted.
    if (result.outcome === 'restored') this.reconnection?.recordSuccess(upload.openConfig ? undefined : name);
    const advice = attempts.describeChanges(planned).map((text) => ({ text }));
    return advice.length === 0 ? result : { ...result, advice };
  }

  /** Returns the failure of an upload, unless the server has restored the stream. */
  private async awaitSuccess(
    planned: UploadedStream,
    result: RestoreTaskResult,
  ): Promise<Omit<RestoreSuccessReply, 'limits'> | RestoreTaskFailure> {
    const { name, upload } = planned;
    const endTime = performance.now();
    if (result.error === undefined) {
      this.reportUpload(name, result);
      const { config, state, clockAhead, recoverSeconds } = result;
      return { config, state, clockAhead, recoveryStartTime: endTime - 1000 * recoverSeconds };
    }
    if (classifyLeftover(result, upload.summary.format, this.api.clustered) !== 'all') return result;
    const state = await this.awaitCompletedRestore(planned, upload, result);
    if (state === undefined) return result;
    // The server has provably ended the restore without creating the stream.
    if (state === 'missing') return { ...result, step: this.api.clustered ? 'asked' : 'accepted' };
    const text = `${result.error.message} However, the server had already received all of stream ${name} and restored it.`;
    this.ctx.emit({ kind: 'message', level: 'warning', text });
    return { state, clockAhead: 0, recoveryStartTime: endTime };
  }

  /** Removes the leftover of a failed upload, and makes the next attempt if there is one. */
  private async handleFailure(
    planned: UploadedStream,
    failure: RestoreTaskFailure & { hasReturned: boolean },
    temporary: TemporaryLimits,
    attempts: UploadAttempts,
    permits: UploadPermits,
  ): Promise<StreamRestoreResult> {
    const { name, upload } = planned;
    // A swap has its own ways to deal with a leftover.
    const isSwap = this.request.assertOwner !== undefined;
    const cleanup = { ...this.cleanupOf(name), mirroredSeq: isSwap ? undefined : planned.mirroredSeq };
    const signal = cleanup.isConfirmed ? this.cleanupSignal : this.querySignal;
    const wasUnstarted = await removeUnstartedUpload(this.api, upload, failure, cleanup);
    const leftBehind = wasUnstarted
      ? 'nothing'
      : await cleanUpFailedRestore(this.api, upload, failure, cleanup, signal);
    // A replace removes the leftover in its rollback, or else keeps its own record.
    await temporary.abandon({
      keepsRecord: leftBehind !== 'nothing' && !this.request.followsDeletion && !upload.openConfig,
    });
    await permits.lock.release();
    const retry =
      leftBehind === 'nothing' &&
      !this.ctx.signal.aborted &&
      (wasUnstarted
        ? attempts.chooseAfterUnstarted(planned)
        : failure.hasReturned
          ? attempts.chooseAfterOutage(planned, failure)
          : await attempts.chooseAfterFailure(planned, failure));
    if (retry) {
      const text = `${retry.cause ?? describeFailure(name, failure)} ${retry.text}`;
      const level = isFailedDial(failure.error)
        ? ({ level: 'info', brief: '' } as const)
        : ({ level: 'warning' } as const);
      if (!retry.isAnnounced) this.ctx.emit({ kind: 'message', ...level, text });
      return await this.attempt(retry.attempt, attempts, permits);
    }
    const nextSteps = leftBehind === 'nothing' ? [] : temporary.limits.map((each) => describeLimitToReset(name, each));
    const notRestored = { ...createNotRestoredResult(planned), ...(nextSteps.length > 0 && { nextSteps }) };
    if (typeof leftBehind !== 'string') {
      const error = loadedFromFilesError(leftBehind, planned.expected);
      this.ctx.emit({ kind: 'message', level: 'error', text: error.message });
      return { ...notRestored, error };
    }
    const mismatch = this.reconnection?.mismatch;
    const error = this.ctx.signal.aborted
      ? canceledError(name)
      : explainTakenName(name, mismatch ? toPlainError(mismatch) : failure.error);
    const prefix = isFailedDial(error) ? `${name}: ` : '';
    const text = `${prefix}${withFinalPeriod(error.message)} ${describeLeftBehind(name, leftBehind)}`;
    this.ctx.emit({ kind: 'message', level: 'error', text, isOutage: isOutage(error) });
    const outcome = error.code === 'cancelled' ? 'cancelled' : 'failed';
    const isKept = leftBehind !== 'nothing' && !isSwap && mismatch === undefined;
    const steps = isKept ? await listCompletionSteps(this.api, this.plan, planned, { ...failure, leftBehind }) : [];
    return { ...notRestored, outcome, leftBehind, error, ...stepsFieldOf([{ steps }]) };
  }

  private cleanupOf(stream: string): Cleanup {
    const { request, ctx, cleanupSignal } = this;
    return {
      target: request,
      isConfirmed: request.confirmedDeletions.includes(stream),
      assertOwner: request.assertOwner ?? (() => Promise.resolve()),
      ctx: { ...ctx, signal: cleanupSignal },
    };
  }

  /** Uploads an archive, and repeats the request while a cluster may still count the stream that was deleted for it. */
  private async uploadOncePlaced(...upload: Parameters<StreamRestorer['uploadArchive']>): Promise<RestoreTaskResult> {
    const shouldRetry = createPlacementRetry(this.api, this.request);
    return await poll(() => this.uploadArchive(...upload), {
      delayMs: storageReportDelayMs,
      isDone: async ({ error }) => error === undefined || !this.request.followsDeletion || !(await shouldRetry(error)),
    });
  }

  private async uploadArchive(
    planned: PlannedStream,
    upload: PlannedUpload,
    limits: readonly RelaxedLimit[],
    lock: ServerLockHandle,
  ): Promise<RestoreTaskResult> {
    const { name: stream } = planned;
    const { source, config, sha256, identity, summary, redirectsConsumers, suspendsExpiry, laterEnd } = upload;
    const { archiveBytes, format, index, ahead } = summary;
    const { state } = source;
    const archivePath = archivePathOf(upload);
    const { settings, idleTimeoutMs, confirmedDeletions } = this.request;
    const idleTimeoutOption = idleTimeoutMs === undefined ? {} : { idleTimeoutMs };
    const abortOptions = confirmedDeletions.includes(stream) ? { abortReplyTimeoutMs: cleanupAbortReplyTimeoutMs } : {};
    const { rules, clustered } = this.api;
    const uploadedConfig = withRelaxedLimits(
      config,
      limits,
      rules,
      listDurableConsumers(upload).map(({ name }) => name),
    );
    const baseFields = { settings, serverVersion: rules.version, clustered, stream, config: uploadedConfig, state };
    const changes = {
      ...(index && { index }),
      ...(ahead && { ahead }),
      ...(redirectsConsumers && { redirectsConsumers }),
      ...(suspendsExpiry && { suspendsExpiry }),
      ...(laterEnd && { laterEnd }),
      ...(upload.usesSmallBlocks && { usesSmallBlocks: true }),
      retention: config.retention,
      ephemeralReplicas: findUploadMethod(upload)?.ephemeralReplicas,
      addedConsumers: buildAddedConsumers(upload, rules.version),
      adaptsConsumers: summary.consumers.some(
        (each) => adaptConsumer(each.config, config, rules.version) !== undefined,
      ),
      dropsSubjectFiles: rules.trustsSubjectFiles && (summary.spread?.abovePerSubject?.messages ?? 0) > 0,
    };
    const renamed = format === 'v1' && source.name !== stream ? { renamed: true as const } : {};
    const conversion = upload.conversion?.task;
    const archive = { archivePath, format, sha256, identity, archiveBytes, changes, conversion, ...renamed };
    const isExclusive = this.api.requiresExclusiveRestore;
    const description = `The restore of stream ${stream}`;
    let serverId: string | undefined;
    try {
      throwIfAborted(this.ctx.signal, description);
      await this.reconnection?.awaitSameServer(description);
      // The plan may be minutes old. A stream that was created since then must not be mistaken for the leftover of a
      // failure.
      const existing = await this.checkedRetry(this.api.connection, description, this.ctx.signal, async () => {
        const found = await findLiveStream(this.api, stream);
        const { info } = this.api.connection;
        if (this.api.isHandledLocally && info.clusterName === undefined) serverId = info.serverId;
        return found;
      });
      if (existing !== undefined) {
        throw new BackupError('streamExists', `Stream ${stream} already exists`, { serverCode: 10058 });
      }
      throwIfAborted(this.ctx.signal, description);
    } catch (error) {
      return { error: toPlainError(error) };
    }
    let mayHaveSent = !isExclusive;
    try {
      return await this.pool.run(
        {
          kind: 'restore',
          ...baseFields,
          ...archive,
          ...idleTimeoutOption,
          ...abortOptions,
          serverId,
          alone: isExclusive,
          isSmall: isExclusive || isSmallUpload(planned),
        },
        (progress) => reportProgress(this.ctx, this.meter.report(progress)),
        this.ctx.signal,
        async () => {
          await lock.acquire();
          mayHaveSent = true;
        },
      );
    } catch (error) {
      // The worker has exited, so it is unknown how far the upload got.
      return { error: toPlainError(error), ...(mayHaveSent ? { step: 'last' as const } : {}) };
    }
  }

  /**
   * Waits to see whether the server completed the restore, and returns the stream's state if so. Once the server has
   * the last chunk, it finishes the restore even if its reply never arrives.
   */
  private async awaitCompletedRestore(
    planned: PlannedStream,
    upload: PlannedUpload,
    failure: RestoreTaskFailure,
  ): Promise<StreamState | 'missing' | undefined> {
    const { name, expected } = planned;
    // The time in which a server unpacks a large archive is only an estimate.
    const isSmall = isSmallUpload(planned);
    const isComplete = (state: StreamState) =>
      state.lastSeq >= BigInt(expected.lastSeq) && startsWithArchiveData(state, upload);
    const detector = new FinalStateDetector(upload.summary);
    try {
      return await retryRequest(this.api.connection, `Checking stream ${name}`, this.querySignal, async () => {
        const info = await this.api.findStream(name);
        if (info !== undefined && isLoadedFromExistingFiles(info, upload, failure)) return undefined;
        const state = info?.state;
        if (state !== undefined && isComplete(state)) return state;
        if (detector.recordAndCheckFinal(state)) return state === undefined && isSmall ? 'missing' : undefined;
        throw new BackupError('timeout', `Stream ${name} is not complete yet.`);
      });
    } catch {
      return undefined;
    }
  }

  private reportUpload(
    stream: string,
    { chunks, archiveBytes, uploadSeconds, recoverSeconds }: RestoreTaskSuccess,
  ): void {
    const text =
      `Sent ${formatBytes(archiveBytes)} of compressed data in ${chunks} ${chunks === 1 ? 'chunk' : 'chunks'} for stream "${stream}" in ` +
      `${uploadSeconds.toFixed(1)} s; the server took ${recoverSeconds.toFixed(1)} s more to recover it`;
    this.ctx.emit({ kind: 'message', level: 'info', text, brief: '' });
  }
}

/** Returns a signal that is aborted `milliseconds` after `signal`. */
function createDelayedSignal(signal: AbortSignal, milliseconds: number): AbortSignal {
  const delayedController = new AbortController();
  onAbort(signal, () => void setTimeout(() => delayedController.abort(), milliseconds).unref());
  return delayedController.signal;
}
