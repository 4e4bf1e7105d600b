import { removeSet } from '../../backupSet/write/removeSet';
import { hasPlaceholderSubject, createPlaceholderSubjectError } from '../../config/names/pausedSubject';
import { BackupError, toBackupError, toPlainError } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';
import type { ReplacedStream, ReplacementStep } from '../../results/runResults';
import { neverAborted, throwIfAborted } from '../../util/async/abort';
import { optionName } from '../../util/userTerms';
import { isUnusedStream, stopCreatorAdvice } from '../run/emptyStreams';
import { assertSameServer, assertSameStream, type KnownServer } from '../run/knownServer';
import type { OperationContext } from '../run/operationContext';
import { withoutStreamIdentity, deleteStreamIfUnchanged, withDeleteLock } from './deleteStreamIfUnchanged';
import { DamagedStreamError, DeletionPendingError, DeletionUnknownError } from './deletionErrors';
import { deleteLostStream, type LossJustification } from './deleteLostStream';
import { IntakePause, restoreOriginalSubjects } from './intake/intakePause';
import { storesAdvisories, storesApiTraffic } from './intake/ownAdvisories';
import type { OriginalStream, Replacement } from '../operations/record/operationRecord';
import { RecordedOperation } from '../operations/record/recordedOperation';
import { createSafetyBackup, type SafetyBackupRequest } from './createSafetyBackup';
import { readFingerprint, type StreamFingerprint } from './intake/streamFingerprint';
import { retryWhileUnavailable } from './retryWhileUnavailable';
import { assertRollbackPossible } from './rollback';
import { removeUnverifiedCopy, saveUnverifiedCopy } from './saveUnverifiedCopy';
import { withApi } from './withApi';
import type { PlannedStream } from '../restore/plan/restorePlan';

/** Maximum number of safety backups of a stream that keeps changing. */
const maxAttempts = 3;

/**
 * Deletes one stream so that the deletion can be rolled back, even after the process is killed. If a delete method
 * succeeds, the caller must call {@link end} or {@link interrupt}. A delete method that throws has already called one
 * of them.
 */
export class SafeDeletion {
  readonly steps: ReplacementStep[] = [];
  /** The fields that the deletion contributes to the operation's result. */
  readonly report: Pick<ReplacedStream, 'savedIn' | 'unverifiedCopy' | 'wasEmpty' | 'warnings' | 'unfinished'> = {};
  /** The stream as it was last read. Undefined for a lost stream. */
  original: StreamInfo | undefined;
  /** The planned restore of the latest safety backup. */
  plannedRollback: PlannedStream | undefined;
  private operation: RecordedOperation | undefined;

  /**
   * Prepares the deletion of one stream. Sends no request.
   *
   * @param planReplacement Returns the backup that is restored afterward, if any. Receives each safety backup or
   * unverified copy, and throws to prevent the deletion.
   */
  constructor(
    private readonly request: SafetyBackupRequest & { server: KnownServer },
    private readonly stream: string,
    private readonly planReplacement: ((savedIn: string) => Promise<Replacement>) | undefined,
    private readonly ctx: OperationContext,
  ) {}

  /**
   * Creates a safety backup, blocks publishers and deletes the stream. Retries if the stream changed after the backup.
   *
   * @param acceptDamage If present, a damaged stream is saved as an unverified copy, and deleted if this function returns
   * true for the copy's folder.
   */
  async backUpAndDelete(acceptDamage?: (copy: string) => Promise<boolean>): Promise<void> {
    const { request, stream, ctx } = this;
    for (let attempt = 1; ; attempt += 1) {
      throwIfAborted(ctx.signal, `Deleting stream ${stream}`);
      const before = await withApi(request, ctx.signal, (api) => readFingerprint(api, stream));
      // Check only unreplicated streams. The replicas of a restored stream report different creation times (2.15.2),
      // and the safety backup protects against deleting the wrong stream.
      if ((before.info.config.num_replicas ?? 1) === 1) assertSameStream(request.server, before.info);
      if (hasPlaceholderSubject(before.info.config)) throw createPlaceholderSubjectError(stream);
      const [folder, replacement] = await this.step('backUp', async () => {
        const saved = await this.backUp(acceptDamage);
        return [saved, await this.planReplacement?.(saved)] as const;
      });
      this.original = before.info;
      const pause = new IntakePause(before.info.config);
      if (await this.step('delete', () => this.pauseAndDelete(before, pause, replacement))) return;
      // Remove the outdated backup, because a busy stream would otherwise leave several behind.
      if (this.report.savedIn === undefined) await removeUnverifiedCopy(folder);
      else await removeSet(folder).catch(() => undefined);
      delete this.report.savedIn;
      delete this.report.unverifiedCopy;
      if (attempt === maxAttempts) throw keepsChangingError(before.info.config);
      ctx.emit({
        kind: 'message',
        level: 'info',
        text: `Stream ${stream} changed during its safety backup. Retrying.`,
      });
    }
  }

  /**
   * Blocks publishers and deletes a stream that has never held a message, without a safety backup. Fails if the stream
   * no longer matches `planned`, because the plan is the only record of what the deletion loses.
   *
   * @param isConfirmed Whether the user accepts that the stream may not be stopped from receiving messages.
   */
  async deleteEmptyStream(planned: StreamFingerprint, replacement: Replacement, isConfirmed: boolean): Promise<void> {
    const { request, stream, ctx } = this;
    this.original = planned.info;
    await this.step('delete', async () => {
      if (await this.pauseAndDelete(planned, new IntakePause(planned.info.config, !isConfirmed), replacement)) return;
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
    await this.step('delete', () =>
      withDeleteLock(request, stream, ctx, async (api) => {
        await this.beginRecord(replacement);
        try {
          await deleteLostStream(api, stream, ctx.signal, justification);
        } catch (thrown) {
          await (thrown instanceof DeletionUnknownError ? this.interrupt() : this.end());
          throw thrown;
        }
        await this.operation?.markDeleted();
      }),
    );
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

  /** Removes the record of an operation that is finished or rolled back. */
  async end(): Promise<void> {
    await this.operation?.end();
  }

  /** Keeps the record of an operation that the user must finish or roll back. */
  async interrupt(): Promise<void> {
    this.report.unfinished = true;
    await this.operation?.interrupt();
  }

  /** Saves the stream, and returns the folder of its safety backup or of an unverified copy that the user accepted. */
  private async backUp(acceptDamage: ((copy: string) => Promise<boolean>) | undefined): Promise<string> {
    const { request, stream, ctx } = this;
    try {
      const reason = this.planReplacement === undefined ? 'delete' : 'replace';
      this.report.savedIn = await createSafetyBackup(request, stream, reason, ctx);
    } catch (thrown) {
      if (!(thrown instanceof DamagedStreamError) || acceptDamage === undefined) throw thrown;
      const copy = await saveUnverifiedCopy(request, stream, ctx);
      this.report.unverifiedCopy = copy;
      if (!(await acceptDamage(copy))) throw damageNotAcceptedError(thrown);
      const text = `Stream ${stream} has no safety backup, so its replacement cannot be rolled back. Its unverified copy is ${copy}`;
      ctx.emit({ kind: 'message', level: 'warning', text });
      return copy;
    }
    this.plannedRollback = await assertRollbackPossible(request, this.report.savedIn, stream, ctx);
    return this.report.savedIn;
  }

  private async beginRecord(replacement: Replacement | undefined, original?: OriginalStream): Promise<void> {
    const { stream } = this;
    const { safetyFolder, settings, server } = this.request;
    this.operation = await RecordedOperation.begin(safetyFolder, {
      kind: replacement === undefined ? 'delete' : 'replace',
      context: settings.context,
      stream,
      server,
      ...(original && { original }),
      ...(replacement && { replacement }),
    });
  }

  /** Returns false if the stream no longer matches `before`. It then exists with its own subjects. */
  private async pauseAndDelete(
    before: StreamFingerprint,
    pause: IntakePause,
    replacement: Replacement | undefined,
  ): Promise<boolean> {
    const { created, config } = before.info;
    const { savedIn } = this.report;
    await this.beginRecord(replacement, {
      created,
      config,
      ...(savedIn !== undefined && { savedIn }),
      pausedSubject: pause.subject,
    });
    let isDeleted: boolean;
    try {
      isDeleted = await deleteStreamIfUnchanged(this.request, before, pause, this.ctx);
    } catch (thrown) {
      // A server that has been unreachable for a minute cannot restore the subjects either.
      const isUnreachable = thrown instanceof DeletionUnknownError && !(thrown instanceof DeletionPendingError);
      await (isUnreachable ? this.interrupt() : this.rollBack(pause, toBackupError(thrown)));
      throw thrown;
    }
    if (!isDeleted) {
      await this.rollBack(pause);
      return false;
    }
    await this.operation?.markDeleted();
    if (pause.warnings.length > 0) this.report.warnings = pause.warnings;
    for (const text of pause.warnings) this.ctx.emit({ kind: 'message', level: 'warning', text });
    return true;
  }

  /**
   * Restores the stream's original subjects after a deletion did not happen, even after cancellation. Then removes the
   * operation's record, or keeps it if the outcome is uncertain.
   *
   * @param failure The error that prevented the deletion.
   */
  private async rollBack(pause: IntakePause, failure?: BackupError): Promise<void> {
    const isDeletePending = failure instanceof DeletionPendingError;
    if (pause.state === 'open') return await (isDeletePending ? this.interrupt() : this.end());
    const { stream } = this;
    const target = withoutStreamIdentity(this.request, stream);
    const { server, ...uncheckedTarget } = target;
    const resume = () =>
      withApi(uncheckedTarget, neverAborted, async (api) => {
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

function damageNotAcceptedError({ message }: DamagedStreamError): BackupError {
  const text =
    `${message} The backup that you are restoring is intact. A replace would keep only an unverified copy of the ` +
    `stream, which may not be restorable. To accept that, specify the stream in the option ${optionName('acceptDamaged')}.`;
  return new BackupError('confirmationRequired', text, { option: 'acceptDamaged' });
}

function emptyStreamChangedError(planned: StreamInfo, current: StreamInfo): BackupError {
  const prefix = `Stream ${planned.config.name} was not replaced, because`;
  const text = !isUnusedStream(current)
    ? `${prefix} it has received a message since the plan was created. Stop its publishers, then replace it with a safety backup.`
    : planned.created === current.created
      ? `${prefix} its settings or consumers have changed since the plan was created. ${stopCreatorAdvice}`
      : `${prefix} another client has recreated it since the plan was created. ${stopCreatorAdvice}`;
  return new BackupError('changedMeanwhile', text);
}

function keepsChangingError(config: StreamConfig): BackupError {
  const advice =
    storesAdvisories(config) || storesApiTraffic(config)
      ? 'The stream stores JetStream API traffic or advisories, which a backup also causes. Change its subjects to an unused one'
      : 'Stop the clients that publish to it or change it';
  const text =
    `The messages, configuration or consumers of stream ${config.name} changed during each of ${maxAttempts} safety backups. ` +
    `${advice}, then try again.`;
  return new BackupError('changedMeanwhile', text);
}
