import { toBackupError, type PlainError } from '../../../errors';
import type { StreamConfig, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { stepsFieldOf, type Advice } from '../../../nextStep';
import type { Compared, Difference, StreamFigures, StreamRestoreResult } from '../../../results/runResults';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { neverAborted } from '../../../util/async/abort';
import { poll } from '../../../util/async/retry';
import { countOf } from '../../../util/text/format';
import { reportWait, type OperationContext } from '../../run/operationContext';
import { protectRestoredStream, protectScaledStream } from '../../server/crashProtection';
import type { retryRequest } from '../../server/retryRequest';
import { statisticsOfState } from '../../sets/verify/archiveStatistics';
import type { WaitOptions } from '../../steps/awaitSettled';
import { describeRelaxedLimit } from '../checks/findRelaxedLimits';
import { describeDownServers, findDownReplicas, isReplicatedInterest } from '../checks/downServers';
import { predictLimitRemovals } from '../checks/limitRemovals';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import { withChangedConsumers } from '../plan/effects/consumerRecreation';
import { createFailedResult, type PlannedStream, type PlannedUpload, type RestoreRequest } from '../plan/restorePlan';
import { awaitUploadedReplicas } from './awaitUploadedReplicas';
import { compareRestoredStream, type RestoreComparison, type RestoreSuccessReply } from './compareRestoredStream';
import { declareUnassignedConsumers } from './declareUnassignedConsumers';
import { diffValues } from './diffValues';
import { withEarlyMessages } from './earlyMessages';
import { fillLastSequence } from './fillLastSequence';
import { recreateConsumers } from './recreateConsumers';
import { estimateReplicationSeconds, rejectDisturbedUpload, replicateStream } from './replicateStream';
import { advanceFollowerConsumers } from './resumeFollowers';
import type { TemporaryLimits } from './temporaryLimits';
import { noShortfall, type Shortfall } from './withShortfall';

/** Maximum attempts to create a consumer if it starts at an earlier sequence than expected. */
const maxConsumerAttempts = 5;

/** Time within which a cluster usually has leaders for the restored consumers, even if a replica stalls. */
const usualElectionSeconds = 10;

/** Completes the streams that the server has restored, and compares them with their backups. */
export class RestoreFinisher {
  /**
   * @param querySignal Aborts reading a stream after the run was canceled.
   * @param cleanupSignal Aborts setting limits back.
   */
  constructor(
    private readonly api: JetStreamApi,
    private readonly pool: WorkerPool,
    private readonly ctx: OperationContext,
    private readonly querySignal: AbortSignal,
    private readonly cleanupSignal: AbortSignal,
    private readonly swap: Pick<RestoreRequest, 'assertOwner' | 'shrinkFences'>,
    private readonly retry: typeof retryRequest,
  ) {}

  /** Checks a restored stream, and completes a KV bucket that is already open. */
  async finish(
    planned: PlannedStream,
    upload: PlannedUpload,
    reply: RestoreSuccessReply,
    temporary: TemporaryLimits,
  ): Promise<StreamRestoreResult> {
    const advanced = await advanceFollowerConsumers(
      this.api,
      upload,
      upload.openConfig ? neverAborted : this.querySignal,
      this.retry,
    );
    const checked = await this.check(planned, advanced.upload, reply, temporary);
    const result = await withEarlyMessages(this.api, checked, upload, reply);
    if (advanced.nextSteps.length > 0) result.nextSteps = [...(result.nextSteps ?? []), ...advanced.nextSteps];
    return upload.openConfig === undefined ? await fillLastSequence(this.api, planned, result, this.ctx.emit) : result;
  }

  /**
   * Recreates missing consumers, sets limits back and compares the restored stream with its backup. The server has already confirmed the
   * restore, so an error during these steps is reported as `notCompared` instead of a failure. A closed stream is never left
   * unchecked, so its steps ignore cancellation, and an error fails its restore.
   */
  private async check(
    planned: PlannedStream,
    upload: PlannedUpload,
    reply: RestoreSuccessReply,
    temporary: TemporaryLimits,
  ): Promise<StreamRestoreResult> {
    const { name, renamedFrom = name, expected } = planned;
    const baseFields = {
      name: renamedFrom,
      restoredAs: name,
      outcome: 'restored' as const,
      expected,
      ...(planned.filtered && { filtered: planned.filtered }),
      leftBehind: 'nothing' as const,
      ...(temporary.limits.length > 0 && { warnings: temporary.limits.map(describeRelaxedLimit) }),
    };
    const isClosed = upload.openConfig !== undefined;
    const withRetries = <T>(description: string, sendRequest: () => Promise<T>) =>
      this.retry(
        this.api.connection,
        description,
        isClosed ? neverAborted : this.ctx.signal.aborted ? this.querySignal : this.ctx.signal,
        sendRequest,
        // The run closes the connection if the server stays away.
        planned.exists ? undefined : Infinity,
      );
    const recreating = withRetries(`Creating the consumers of stream ${name}`, async () => [
      ...(await declareUnassignedConsumers(this.api, upload, reply.config)),
      ...(await recreateConsumers(
        this.api,
        upload.config,
        upload.source.missingConsumers,
        findUploadMethod(upload)?.ephemeralReplicas,
      )),
    ]);
    // The consumers may need a relaxed `max_consumers`, and the limits are set back even if creating them fails.
    const notes = await recreating.catch(() => []);
    const unreset = withAdvice(
      await temporary.reset(this.api, isClosed ? neverAborted : this.cleanupSignal, this.retry),
      notes,
    );
    try {
      await recreating;
      // The other notes are logged with the next steps of the result.
      for (const { text, steps } of notes)
        if (steps === undefined) this.ctx.emit({ kind: 'message', level: 'warning', text, affectsResult: true });
      // A closed stream is protected when it is opened.
      const isProtected =
        isClosed ||
        (await withRetries(`Reading stream ${name}`, () =>
          protectRestoredStream(this.api, reply.config ?? upload.config, upload.summary.format),
        ));
      const expired = await withRetries(`Reading stream ${name}`, () =>
        awaitExpiry(this.api, upload, Date.now() + reply.clockAhead),
      );
      const found = await this.compareAndReplicate(upload, () =>
        withRetries(`Comparing stream ${name}`, () => this.compareAndFixConsumers(planned, upload, reply)),
      );
      const lagging = await this.awaitReplicas(upload, (send) => withRetries(`Reading stream ${name}`, send));
      const isScaleUpProtected =
        !findUploadMethod(upload)?.isDeclaredAgain ||
        (await withRetries(`Reading stream ${name}`, () => protectScaledStream(this.api, name)));
      const downServers = await checkInterestReplicas(this.api, upload.openConfig ?? upload.config);
      const nextSteps = [
        ...(unreset.nextSteps ?? []),
        ...found.nextSteps,
        ...lagging.nextSteps,
        ...downServers.nextSteps,
      ];
      const { actual, explained, lost, notComparedBecause } = found;
      const differences = [
        ...unreset.differences,
        ...found.differences,
        ...lagging.differences,
        ...downServers.differences,
      ];
      const compared: Compared = differences.length === 0 ? 'equal' : 'differs';
      const result = {
        ...withChangedConsumers(
          { ...baseFields, ...unreset, ...(nextSteps.length > 0 && { nextSteps }) },
          found.changedConsumers,
        ),
        ...(expired && { expired }),
        ...(!(isProtected && isScaleUpProtected) && { mayBeLostInCrash: true as const }),
        actual,
        compared,
        differences,
        explained,
      };
      if (!lost && compared === 'equal' && notComparedBecause !== undefined) {
        this.warnNotCompared(name, notComparedBecause);
        return { ...result, compared: 'notCompared', notComparedBecause };
      }
      if (!lost) return result;
      const error = restoredDiffersError(name, reply.state, expected);
      this.ctx.emit({ kind: 'message', level: 'error', text: error.message });
      return { ...result, outcome: 'failed', leftBehind: 'partial', error };
    } catch (thrown) {
      if (isClosed) {
        const text = `The upload of stream ${name} could not be checked. ${toBackupError(thrown).message}`;
        this.ctx.emit({ kind: 'message', level: 'error', text });
        return { ...createFailedResult(planned, thrown), leftBehind: 'unknown' };
      }
      // A cluster creates the consumers after its reply, and can lose their positions if a server fails in between.
      const mayLosePositions = this.api.clustered && expected.consumers > 0;
      const advice = mayLosePositions ? ' Check the positions of its consumers, which a failing server can reset.' : '';
      const notComparedBecause = toBackupError(thrown).message + advice;
      this.warnNotCompared(name, notComparedBecause);
      const actual = statisticsOfState(reply.state);
      return { ...baseFields, ...unreset, actual, compared: 'notCompared', notComparedBecause, explained: [] };
    }
  }

  /** Waits for the replicas with which a stream was uploaded, if it has several. */
  private async awaitReplicas(upload: PlannedUpload, read: NonNullable<WaitOptions['read']>): Promise<Shortfall> {
    const { name, num_replicas: replicas = 1 } = upload.config;
    if (replicas <= 1 || (upload.summary.messages === 0 && upload.openConfig?.retention !== 'interest'))
      return noShortfall;
    const wait = { stream: name, reason: 'replicas' as const, usualSeconds: estimateReplicationSeconds(upload) };
    return await reportWait(this.ctx, wait, awaitUploadedReplicas(this.api, upload, { signal: this.ctx.signal, read }));
  }

  /** Compares a stream. If it was uploaded with one replica, adds the others and compares again, because leaders can change. */
  private async compareAndReplicate(
    upload: PlannedUpload,
    compare: () => Promise<RestoreComparison>,
  ): Promise<RestoreComparison> {
    const { name, num_replicas: replicas = 1 } = upload.openConfig ?? upload.config;
    const first = await (this.api.clustered
      ? reportWait(this.ctx, { stream: name, reason: 'consumers', usualSeconds: usualElectionSeconds }, compare())
      : compare());
    if (replicas === (upload.config.num_replicas ?? 1)) return first;
    // The consumers of a queue also affect its messages.
    const countsMessages =
      !this.api.rules.scalesDeclaredConsumers && (upload.config.retention ?? 'limits') !== 'limits';
    // An overloaded cluster can drop the backlog of an interest stream while it adds replicas (seen on 2.15.4).
    const hasLostBacklog = ({ kind, actual, expected }: Difference) =>
      upload.config.retention === 'interest' && kind === 'messages' && Number(actual) < Number(expected);
    const isDisturbed = ({ differences, lost }: RestoreComparison) =>
      !lost &&
      !this.ctx.signal.aborted &&
      (differences.some(({ kind }) => countsMessages || kind === 'consumer' || kind === 'missingConsumer') ||
        differences.some(hasLostBacklog));
    if (isDisturbed(first)) rejectDisturbedUpload(upload);
    const text = `Replicating stream ${name} to ${replicas} servers`;
    this.ctx.emit({ kind: 'message', level: 'info', text, brief: '' });
    await this.swap.assertOwner?.(this.api);
    const { differences, nextSteps } = await reportWait(
      this.ctx,
      { stream: name, reason: 'replicas', usualSeconds: estimateReplicationSeconds(upload) },
      replicateStream(this.api, upload, replicas, this.swap),
    );
    const found = first.differences.length > 0 ? first : await compare();
    // The new replicas of a consumer can elect a leader before they have received its position (seen on 2.12.15).
    if (found !== first && isDisturbed(found)) rejectDisturbedUpload(upload);
    return {
      ...found,
      differences: [...found.differences, ...differences],
      nextSteps: [...found.nextSteps, ...nextSteps],
    };
  }

  /**
   * Reads the stream back, and recreates unused consumers that start too early. If a cluster places a consumer on a
   * replica that is still catching up, the consumer may start at the first message regardless of its configured start
   * (seen on 2.9.10). On an interest stream the difference is only reported, because deleting the consumer would remove
   * messages.
   */
  private async compareAndFixConsumers(
    { name, expected }: PlannedStream,
    upload: PlannedUpload,
    reply: RestoreSuccessReply,
  ) {
    const { config } = upload;
    for (let attempt = 1; ; attempt += 1) {
      const found = await compareRestoredStream(this.api, expected, upload, reply, (task) =>
        this.pool.run(task, () => undefined, upload.openConfig ? neverAborted : this.querySignal),
      );
      if (found.earlyConsumers.length === 0 || config.retention === 'interest' || attempt === maxConsumerAttempts)
        return found;
      for (const consumer of found.earlyConsumers) await this.api.deleteConsumer(name, consumer.name);
      await recreateConsumers(this.api, config, found.earlyConsumers);
    }
  }

  private warnNotCompared(stream: string, reason: string): void {
    const text = `Stream ${stream} was restored, but not compared with the backup. ${reason}`;
    this.ctx.emit({ kind: 'message', level: 'warning', text });
  }
}

/** Reports the replicas of an interest stream that `omitDownReplicas` could not leave out. Never throws. */
async function checkInterestReplicas(api: JetStreamApi, config: StreamConfig): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = config;
  const down = isReplicatedInterest(config) ? await findDownReplicas(api, name) : [];
  if (down.length === 0) return noShortfall;
  return {
    differences: diffValues('configuration', 'running replicas', replicas, replicas - down.length),
    nextSteps: [
      `${describeDownServers(down.map((each) => each.name))} Its replica of ${name} can lack new messages, which the consumers then skip. ` +
        'Once it is back, assess the account with a system context before it leads the stream or a consumer: see "Heal a short replica" in the manual.',
    ],
  };
}

/** Adds the notes that need an action to a result's next steps. */
function withAdvice<T extends Pick<StreamRestoreResult, 'nextSteps' | 'steps'>>(
  result: T,
  notes: readonly Advice[],
): T {
  const texts = notes.flatMap(({ text, steps }) => (steps === undefined ? [] : text));
  if (texts.length === 0) return result;
  return { ...result, nextSteps: [...(result.nextSteps ?? []), ...texts], ...stepsFieldOf([result, ...notes]) };
}

/**
 * Returns the error for a stream that the server restored successfully but that differs from the archive. Such a stream
 * is not deleted automatically.
 */
function restoredDiffersError(stream: string, { messages, lastSeq }: StreamState, expected: StreamFigures): PlainError {
  const message =
    `Stream ${stream} was restored with ${countOf(messages, 'message')} up to sequence ${lastSeq}, but the backup has ` +
    `${expected.messages} up to ${expected.lastSeq}. Limits, message age and consumers do not explain the difference. ` +
    `Compare the stream with the backup before you use it.`;
  return { code: 'restoredDiffers', message };
}

/** Time without a removal after which the remaining messages count as kept. `Nats-TTL: never` overrides `max_age`. */
const removalTimeoutMs = 5000;

/**
 * Waits until the server has removed the restored messages that are older than `max_age`, and returns their number.
 * Server 2.15 removes them up to 2 seconds after its reply, so an earlier comparison would count them as restored.
 *
 * @param now The server's time in milliseconds since the Unix epoch.
 * @returns Undefined if no message has expired.
 */
async function awaitExpiry(
  api: JetStreamApi,
  { summary, config: sent }: PlannedUpload,
  now: number,
): Promise<StreamRestoreResult['expired']> {
  const predicted = predictLimitRemovals({ summary, sent, now, rules: api.rules }).find(
    ({ field }) => field === 'max_age',
  );
  if (predicted === undefined || predicted.messages === 0) return undefined;
  const cutoff = now - Number(sent.max_age) / 1e6;
  const countRemoved = ({ messages, lastSeq }: StreamState) =>
    summary.messages + Number(lastSeq - summary.lastSeq) - messages;
  let maxRemoved = -Infinity;
  let deadline = Infinity;
  const isDone = (state: StreamState) => {
    if (state.messages === 0 || Date.parse(state.firstTime) >= cutoff) return true;
    // Count only the backup's messages, so that new ones cannot extend the wait indefinitely.
    const removed = Math.min(predicted.messages, countRemoved(state));
    if (removed > maxRemoved) deadline = performance.now() + removalTimeoutMs;
    maxRemoved = Math.max(maxRemoved, removed);
    return performance.now() > deadline;
  };
  const state = await poll(async () => (await api.streamInfo(sent.name)).state, { delayMs: 50, isDone });
  const { exact } = predicted;
  const messages = exact ? predicted.messages : Math.min(predicted.messages, countRemoved(state));
  return messages > 0 ? { messages, exact } : undefined;
}
