import { isDeepStrictEqual } from 'node:util';
import type { Disposable } from 'vscode';
import {
  assessBackup,
  pruneSets,
  reportError,
  ScheduledBackup,
  minRetryDelayMs,
  type BackupResult,
  type BackupSchedule,
  type PruneBackupsResult,
  type PruneRequest,
  type RunReport,
  type ScheduledReport,
} from '../../../engine';
import { CoalescingRunner, withFinalPeriod } from '../../../engine/helpers';
import { describeFoundLoss } from '../../ui/dataLoss';
import { formatStreamNameOrCount, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { createCommandAction, createStepActions, type Notifier } from '../../ui/notify';
import { createAlarmActions, isDisposableContext } from '../disposableContexts';
import { listReleasedStreams } from '../../ui/texts/releasedStreams';
import { formatDueTime, type ScheduleState } from '../../ui/texts/scheduleText';
import type { Contexts } from '../contexts/contexts';
import type { Runner } from '../runs/runner';
import type { Transfers } from '../runs/transfers';
import type { BackupDestinations } from '../runs/undoFolders';
import { isEncryptionOn } from '../storage/encryptionKeys';
import { plaintextConsent } from '../storage/plaintextConsent';
import { writeSchedule } from './scheduleSetting';

/** Services that are needed to run a schedule. */
export interface ScheduleServices {
  contexts: Contexts;
  transfers: Transfers;
  undoFolders: BackupDestinations;
  runner: Runner;
  notifier: Notifier;
  log: Log;
}

const hourMs = 3_600_000;

/** Runs one schedule in this window. Starts due backups, prompts for permission if needed, and reports failures. */
export class ScheduleRunner implements Disposable {
  /** Current state. Undefined until it has been read from disk. */
  state: ScheduleState | undefined;
  private readonly scheduledBackup: ScheduledBackup;
  private readonly checkRunner = new CoalescingRunner();
  private readonly abortController = new AbortController();
  private lastPromptedAt = 0;
  /** Whether the user has confirmed the backup. Valid only for the next check. */
  private isAllowed = false;
  /** The last backup failure that could not be recorded on disk, and the time at which to retry. */
  private unrecordedFailure: { due: number; problem: string } | undefined;

  constructor(
    readonly schedule: BackupSchedule,
    stateFolder: string,
    private readonly services: ScheduleServices,
    private readonly onStateChange: () => void,
  ) {
    this.scheduledBackup = new ScheduledBackup(schedule, stateFolder);
  }

  /** Reads the schedule's state from disk and starts the backup if it is due. */
  check(): void {
    this.checkRunner
      .run(() => this.backUpIfDue())
      .catch((error: unknown) => this.services.log.error('schedule', error));
  }

  /** See `ScheduledBackup.requestBackup`. */
  requestBackup(time: number): void {
    this.scheduledBackup.requestBackup(time);
  }

  /** Stops the schedule. A backup in progress continues. */
  dispose(): void {
    this.abortController.abort();
  }

  private async backUpIfDue(): Promise<void> {
    const { isAllowed } = this;
    this.isAllowed = false;
    const state = await this.readState();
    if (this.abortController.signal.aborted) return;
    if (state.due > Date.now()) return this.setState(state);
    if (!isAllowed && !(await this.services.contexts.canAutoConnect(this.schedule.context))) {
      this.setState({ ...state, phase: 'asking' });
      return this.promptForPermission();
    }
    this.lastPromptedAt = 0;
    this.setState({ ...state, phase: 'running' });
    const report = await this.run();
    const after = await this.readState();
    this.setState(after);
    if (report !== undefined) this.showReport(report, after.due);
    if (report?.prune !== undefined) this.showPruneReport(report.prune);
  }

  /** Reads the state from disk, as if no backup were in progress. */
  async readState(): Promise<ScheduleState> {
    const { due, problem, overdueSince } = await this.scheduledBackup.getNextBackup();
    const { schedule, unrecordedFailure: unrecorded } = this;
    const next = unrecorded !== undefined && unrecorded.due > due ? unrecorded : { due, problem };
    return { ...schedule, ...next, overdueSince, isEncrypted: schedule.data && isEncryptionOn(), phase: 'waiting' };
  }

  private async run(): Promise<ScheduledReport | undefined> {
    try {
      return await this.scheduledBackup.runIfDue(
        () => plaintextConsent.run('scheduled', () => this.backUp()),
        this.abortController.signal,
        (request) => this.prune(request),
      );
    } catch (error) {
      const report = reportError(error);
      this.unrecordedFailure = { due: Date.now() + minRetryDelayMs, problem: report.summary };
      return report;
    }
  }

  private async backUp(): Promise<BackupResult> {
    const { context, directory: backupFolder, data, incremental = false, memoryStreams } = this.schedule;
    const contents = { data, incremental, memoryStreams, consumers: true, expectResets: this.schedule.expectResets };
    const request = { context, backupFolder, ...contents, checkMessages: false, keepPartial: false };
    const { transfers, notifier } = this.services;
    const result = await transfers.backup(request, t('Scheduled backup of {0}', context));
    if (isDisposableContext(context)) return result;
    const showHistory = createCommandAction(t('Show Backup History'), 'showBackupHistory', { context });
    if (result.resets?.length) {
      const text = describeFoundLoss(context, result.resets, { isSuccess: assessBackup(result).status === 'ok' });
      notifier.warn(text, ...createAlarmActions(context, result.resets, notifier));
    }
    const partialLosses = result.partialLosses?.map(({ stream }) => stream) ?? [];
    if (partialLosses.length > 0)
      notifier.warn(
        result.partialLosses?.every(({ isEstimate }) => isEstimate)
          ? t(
              'Some messages of {0} may have been lost. The scheduled backup of {1} keeps the last backup before the loss for 30 days.',
              formatStreamNameOrCount(partialLosses),
              context,
            )
          : t(
              'Some messages of {0} were lost. The scheduled backup of {1} keeps the last backup before the loss for 30 days.',
              formatStreamNameOrCount(partialLosses),
              context,
            ),
        showHistory,
      );
    for (const finding of assessBackup(result).findings)
      if (finding.kind === 'shortLeader') notifier.warn(finding.text, ...createStepActions([finding], context));
    return result;
  }

  private async prune(request: PruneRequest): Promise<PruneBackupsResult> {
    const { runner, undoFolders, notifier } = this.services;
    const operationLocations = undoFolders.operationLocations();
    const title = t('Pruning the backups of {0}', this.schedule.context);
    const result = await runner.run(title, (ctx) => pruneSets({ ...request, operationLocations }, ctx));
    const released = listReleasedStreams(result.sets.filter(({ outcome = 'failed' }) => outcome !== 'failed'));
    if (released.length > 0)
      notifier.info(
        t(
          'The retention rule of {0} deleted the last backup of these deleted streams: {1}.',
          this.schedule.context,
          joinNames(released),
        ),
        notifier.showLogAction(),
      );
    return result;
  }

  private showPruneReport({ status, summary, details }: RunReport): void {
    const { log, notifier } = this.services;
    const { context, directory: path } = this.schedule;
    for (const line of details) log.info(line);
    if (status === 'ok' || status === 'cancelled') return log.info(summary);
    notifier.warn(
      t('Could not apply the retention rule to the backups of {0}. {1}', context, summary),
      createCommandAction(t('Prune Backups…'), 'pruneBackups', { context, path }),
      notifier.showLogAction(),
    );
  }

  private promptForPermission(): void {
    const { context, hours } = this.schedule;
    if (Date.now() - this.lastPromptedAt < hours * hourMs) return;
    this.lastPromptedAt = Date.now();
    this.services.notifier.warn(
      t('The scheduled backup of {0} is due. This context connects only on request.', context),
      { title: t('Back Up Now'), run: () => this.backUpNow() },
      this.createEndScheduleAction(),
    );
  }

  private showReport({ status, summary, details }: RunReport, due: number): void {
    const { log, notifier } = this.services;
    const { context } = this.schedule;
    for (const line of details) log.warn(line);
    if (status === 'ok' || status === 'cancelled') return log.info(summary);
    const cause = [...details, summary].map(withFinalPeriod).join(' ');
    const retry = () => {
      this.requestBackup(Date.now());
      this.backUpNow();
    };
    notifier.warn(
      t(
        'The scheduled backup of {0} did not succeed; the next attempt is at {1}. {2}',
        context,
        formatDueTime(due),
        cause,
      ),
      { title: t('Try Again'), run: retry },
      this.createEndScheduleAction(),
    );
  }

  /** Starts a backup that is due, with the user's permission to connect. */
  private backUpNow(): void {
    this.isAllowed = true;
    this.check();
  }

  private createEndScheduleAction() {
    return { title: t('End Schedule'), run: () => writeSchedule(this.schedule.context) };
  }

  private setState(state: ScheduleState): void {
    if (isDeepStrictEqual(state, this.state)) return;
    this.state = state;
    this.onStateChange();
  }
}
