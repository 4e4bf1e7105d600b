import { encodeLiveSample } from '../../catalog/streamSample';
import { BackupError, toBackupError, toPlainError } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';
import type { Advice } from '../../nextStep';
import type { ReplacedStream, ReplacementStep } from '../../results/runResults';
import { neverAborted } from '../../util/async/abort';
import { optionName } from '../../util/userTerms';
import type { OriginalStream, Replacement } from '../journal/operationRecord';
import { TakenOverError } from '../journal/takeover';
import type { OperationContext } from '../run/operationContext';
import { isUnusedStream, stopCreatorAdvice } from '../server/emptyStreams';
import { assertSameServer, ServerMismatchError, type KnownServer } from '../server/knownServer';
import { retryWhileUnavailable, withApi } from '../server/withApi';
import type { SafetyBackupRequest } from './createSafetyBackup';
import { deleteLostStream, type LossJustification } from './deleteLostStream';
import { deleteStreamIfUnchanged, withDeleteLock, withoutStreamIdentity } from './deleteStreamIfUnchanged';
import { DeletionPendingError, DeletionUnknownError } from './deletionErrors';
import { IntakePause, restoreOriginalSubjects, toClosedStream } from './intakePause';
import { acceptsPublishes } from './intakeWarnings';
import type { StreamFingerprint } from './streamFingerprint';
import { SwapGuard } from './swapGuard';

/**
 * Deletes one stream so that the deletion can be rolled back, even after the process is killed. After
 * `backUpAndDelete`, {@link deleteEmptyStream} or {@link deleteWithoutBackup}, the caller must call {@link end} or
 * {@link interrupt}. If one of them throws, it has already done so.
 */
export class SafeDeletion {
  readonly steps: ReplacementStep[] = [];
  /** The fields that the deletion contributes to the operation's result. */
  readonly report: Pick<
    ReplacedStream,
    'savedIn' | 'unverifiedCopy' | 'wasEmpty' | 'warnings' | 'unfinished' | 'pausedSeconds'
  > = {};
  /** The stream as it was last read, with its own subjects. Undefined for a lost stream. */
  original: StreamInfo | undefined;
  /** Names of the consumers that clients were reading from before the deletion. */
  consumersInUse: string[] = [];
  readonly guard: SwapGuard;
  private pause: IntakePause | undefined;

  /**
   * Prepares the deletion of one stream. Sends no request.
   *
   * @param successor The stream that takes its place. Its default configuration is the existing one.
   */
  constructor(
    readonly request: SafetyBackupRequest & { server: KnownServer },
    readonly stream: string,
    readonly kind: 'replace' | 'merge' | 'delete',
    readonly ctx: OperationContext,
    private readonly successor: {
      config?: StreamConfig | undefined;
      isRepair?: true | undefined;
      isRecreation?: true;
    } = {},
  ) {
    this.guard = new SwapGuard(request, stream, ctx);
  }

  /** The name of the operation, if its successor must have every message of the deleted stream. */
  get losslessOperation(): 'merge' | 'recreation' | undefined {
    return this.kind === 'merge' ? 'merge' : this.successor.isRecreation && 'recreation';
  }

  /**
   * Blocks publishers and deletes a stream that has never held a message, without a safety backup. Fails if the stream
   * no longer matches `planned`, because the plan is the only record of what the deletion loses.
   *
   * @param isConfirmed Whether the user accepts that the stream may not be stopped from receiving messages.
   */
  async deleteEmptyStream(planned: StreamFingerprint, replacement: Replacement, isConfirmed: boolean): Promise<void> {
    const { request, stream, ctx } = this;
    const pause = new IntakePause(planned.info.config, isConfirmed ? {} : { refuse: unconfirmedRiskError });
    await this.step('delete', async () => {
      if (await this.runRecorded(planned.info, pause, replacement, () => this.deleteIfUnchanged(planned, pause)))
        return;
      const current = await withApi(withoutStreamIdentity(request, stream), ctx.signal, (api) =>
        api.streamInfo(stream),
      );
      throw emptyStreamChangedError(planned.info, current);
    });
    this.report.wasEmpty = true;
  }

  /** Deletes a stream whose servers are lost. It cannot be backed up. */
  async deleteWithoutBackup(justification: LossJustification, replacement: Replacement): Promise<void> {
    const { request, stream, ctx } = this;
    await this.step('delete', async () => {
      try {
        await withDeleteLock(request, stream, ctx, async (api) => {
          await this.beginRecord(replacement);
          // Only a cluster loses a stream, and it has no lock that the fence would wait for.
          if (api.clustered) await this.guard.acquireFence(this.successor.config ?? { name: stream }, 'lost');
          await deleteLostStream(api, stream, ctx.signal, justification);
        });
      } catch (thrown) {
        await (thrown instanceof DeletionUnknownError ? this.interrupt() : this.end());
        throw thrown;
      }
      await this.guard.markDeleted();
    });
  }

  /** Runs `work` and adds its outcome to {@link steps}. */
  async step<T>(step: ReplacementStep['step'], work: () => Promise<T>): Promise<T> {
    try {
      const result = await work();
      this.steps.push({ step });
      return result;
    } catch (thrown) {
      this.steps.push({ step, error: toPlainError(thrown) });
      throw thrown;
    }
  }

  /** Removes the record and the fence of an operation that is finished or rolled back. Returns the warnings that it adds to the report. */
  async end(): Promise<Advice[]> {
    this.endPause();
    const warnings = await this.guard.end();
    if (warnings.length > 0)
      this.report.warnings = [...(this.report.warnings ?? []), ...warnings.map(({ text }) => text)];
    return warnings;
  }

  /** Reports the time for which publishers were rejected. */
  endPause(): void {
    const { pause, report } = this;
    if (pause?.state === 'paused') report.pausedSeconds = (report.pausedSeconds ?? 0) + pause.seconds;
    this.pause = undefined;
  }

  /** Keeps the record of an operation that the user must finish or roll back. */
  async interrupt(): Promise<void> {
    this.report.unfinished = true;
    await this.guard.interrupt();
  }

  /** Adds the safety backup to a record that was written before it. Throws if the record cannot be written. */
  async recordSafetyBackup(replacement: Replacement | undefined): Promise<void> {
    await this.guard.recordBackups(this.report.savedIn, replacement);
  }

  /** Deletes the stream if it still matches `before`. Call this only within {@link runRecorded}. */
  async deleteIfUnchanged(before: StreamFingerprint, pause: IntakePause): Promise<boolean> {
    this.original = { ...before.info, config: pause.original };
    this.consumersInUse = before.consumersInUse;
    const { request: target, stream, guard, ctx } = this;
    return await withDeleteLock(target, stream, ctx, (api) =>
      deleteStreamIfUnchanged(api, { target, before, pause, assertOwner: guard.assertOwner }, ctx),
    );
  }

  /**
   * Records the operation, and runs an attempt that starts `pause` and deletes the stream. If the attempt returns false
   * or throws, the stream gets its own subjects back.
   */
  async runRecorded(
    info: StreamInfo,
    pause: IntakePause,
    replacement: Replacement | undefined,
    attempt: () => Promise<boolean>,
  ): Promise<boolean> {
    this.pause = pause;
    const { savedIn } = this.report;
    await this.beginRecord(replacement, {
      created: info.created,
      config: info.config,
      sample: encodeLiveSample(info),
      ...(savedIn !== undefined && { savedIn }),
      pausedSubject: pause.subject,
    });
    let isDeleted: boolean;
    try {
      if (this.kind !== 'delete') await this.acquireFence(pause);
      isDeleted = await attempt();
    } catch (thrown) {
      // A server that has been unreachable for a minute cannot restore the subjects either.
      const isUnreachable = thrown instanceof DeletionUnknownError && !(thrown instanceof DeletionPendingError);
      await (isUnreachable || thrown instanceof TakenOverError
        ? this.interrupt()
        : this.rollBack(pause, toBackupError(thrown)));
      throw thrown;
    }
    if (!isDeleted) {
      await this.rollBack(pause);
      return false;
    }
    await this.guard.markDeleted();
    if (pause.state === 'open' && acceptsPublishes(info.config)) this.guard.disableClosing();
    if (pause.warnings.length > 0) this.report.warnings = pause.warnings;
    for (const text of pause.warnings) this.ctx.emit({ kind: 'message', level: 'warning', text });
    return true;
  }

  private async acquireFence(pause: IntakePause): Promise<void> {
    const { guard } = this;
    await guard.acquireFence(this.successor.config ?? pause.original, toClosedStream(pause.original, pause.subject));
    const { fence } = guard;
    if (fence === undefined) return;
    pause.raiseFence = (api, swap) => fence.raise(api, pause.original, swap);
    if (this.report.savedIn !== undefined) await this.recordSafetyBackup(undefined);
  }

  private async beginRecord(replacement: Replacement | undefined, original?: OriginalStream): Promise<void> {
    const { isRepair, isRecreation } = this.successor;
    await this.guard.beginRecord({
      kind: this.kind,
      server: this.request.server,
      ...(isRepair && { isRepair }),
      ...(isRecreation && { isRecreation }),
      ...(original && { original }),
      ...(replacement && { replacement }),
    });
  }

  /**
   * Restores the stream's original subjects after a deletion did not happen, even after cancellation. Then removes the
   * operation's record, or keeps it if the outcome is uncertain.
   *
   * @param failure The error that prevented the deletion.
   */
  private async rollBack(pause: IntakePause, failure?: BackupError): Promise<void> {
    const isDeletePending = failure instanceof DeletionPendingError;
    if (pause.state === 'open') return void (await (isDeletePending ? this.interrupt() : this.end()));
    const { stream } = this;
    const target = withoutStreamIdentity(this.request, stream);
    const { server, ...uncheckedTarget } = target;
    const resume = () =>
      withApi(uncheckedTarget, neverAborted, async (api) => {
        await this.guard.fence?.lower(api).catch((error: unknown) => {
          if (!(error instanceof ServerMismatchError)) throw error;
        });
        // Finding the placeholder subject proves that this is the right server. Its absence is meaningful only on the
        // planned server, so verify the server in that case.
        if (await restoreOriginalSubjects(api, pause.original, pause.subject)) return true;
        await assertSameServer({ server }, api);
        return false;
      });
    try {
      const wasPaused = await retryWhileUnavailable(
        target,
        `The subjects of stream ${stream} will be restored`,
        this.ctx.emit,
        resume,
      );
      // A request without a reply may still be in flight. If it arrives, the record is needed to undo it.
      const isSettled = !isDeletePending && (wasPaused || pause.state === 'paused');
      await (isSettled ? this.end() : this.interrupt());
    } catch (thrown) {
      await this.interrupt();
      if (thrown instanceof TakenOverError) throw thrown;
      const { code, message } = toBackupError(thrown);
      const text = [
        `Stream ${stream} may reject publishers, because its subjects could not be restored.`,
        `Roll back the unfinished operation, or set the subjects to ${pause.original.subjects?.join(', ')}.`,
        message,
        ...(failure === undefined ? [] : [failure.message]),
      ];
      throw new BackupError(code, text.join(' '), { cause: thrown });
    }
  }
}

function unconfirmedRiskError(risks: string): BackupError {
  const advice = `To accept that, specify its name in the option ${optionName('confirm')}.`;
  return new BackupError('confirmationRequired', `${risks} ${advice}`, { option: 'confirm' });
}

function emptyStreamChangedError(planned: StreamInfo, current: StreamInfo): BackupError {
  const prefix = `Stream ${planned.config.name} was not replaced, because`;
  const text = !isUnusedStream(current)
    ? `${prefix} it has received a message since the plan was created. Merge the backup into it, or replace it with a safety backup.`
    : planned.created === current.created
      ? `${prefix} its settings or consumers have changed since the plan was created. ${stopCreatorAdvice}`
      : `${prefix} another client has recreated it since the plan was created. ${stopCreatorAdvice}`;
  return new BackupError('changedMeanwhile', text);
}
