import { isDeepStrictEqual } from 'node:util';
import { commands, EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import type { BackupSchedule } from '../../../engine';
import type { Summary } from '../../ui/describeFindings';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { hasScheduleWarning, type ScheduleState } from '../../ui/texts/scheduleText';
import { Disposables } from '../disposables';
import type { RefreshRequests } from '../refreshRequests';
import { recipientsSettingKey } from '../storage/encryptionKeys';
import { ScheduleRunner, type ScheduleServices } from './scheduleRunner';
import { maxIntervalHours, readSchedules, scheduleSettingKey, writeSchedule } from './scheduleSetting';

/**
 * Interval between checks for due backups. Polling is used instead of one long timer, because timers pause while the
 * machine sleeps.
 */
const pollIntervalMs = 60_000;

/** Runs the schedules in the user settings while this window is open. Does not access the disk if there are none. */
export class Schedules implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<string>());
  /** Fires with the context name when the state of its schedule changes. */
  readonly onDidChange: Event<string> = this.changes.event;
  private readonly schedulesByContext = new Map<string, ScheduleRunner>();
  private readonly timer = setInterval(() => this.checkAll(), pollIntervalMs);

  /** @param stateFolder Absolute path of the state folder, which all windows share. */
  constructor(
    private readonly services: ScheduleServices,
    requests: RefreshRequests,
    private readonly stateFolder: string,
  ) {
    this.owned.add(requests.onDidRequest(() => this.checkAll()));
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration(scheduleSettingKey)) this.syncWithSetting();
        else if (event.affectsConfiguration(recipientsSettingKey)) this.checkAll();
      }),
    );
    this.syncWithSetting();
  }

  /** Returns the state of a context's schedule. Undefined if it has no schedule or the state has not been read yet. */
  stateOf(context: string): ScheduleState | undefined {
    return this.schedulesByContext.get(context)?.state;
  }

  /**
   * Saves a schedule and returns its state. If the schedule is new or has a new location, its first backup is due
   * immediately, even if that location has a recent backup.
   */
  async save(schedule: BackupSchedule): Promise<ScheduleState> {
    const { context, ...entry } = schedule;
    const isNew = this.schedulesByContext.get(context)?.schedule.directory !== schedule.directory;
    const savedAt = Date.now();
    await writeSchedule(context, entry);
    const runner = this.runnerOf(schedule);
    if (isNew) runner.requestBackup(savedAt);
    const state = await runner.readState();
    runner.check();
    // The backup may have started already, which the state on disk shows as a later retry.
    return isNew ? { ...state, due: savedAt } : state;
  }

  /** Returns the contexts whose scheduled backup failed or is overdue. */
  listContextsWithWarnings(): string[] {
    return [...this.schedulesByContext]
      .filter(([, { state }]) => hasScheduleWarning(state))
      .map(([context]) => context);
  }

  dispose(): void {
    clearInterval(this.timer);
    for (const each of this.schedulesByContext.values()) each.dispose();
    this.owned.dispose();
  }

  private syncWithSetting(): void {
    const { schedules, invalid } = readSchedules();
    for (const context of this.schedulesByContext.keys())
      if (!schedules.some((schedule) => schedule.context === context)) this.stop(context);
    for (const schedule of schedules) this.runnerOf(schedule);
    if (invalid.length > 0) {
      const run = () =>
        commands.executeCommand('workbench.action.openSettingsJson', { revealSetting: { key: scheduleSettingKey } });
      this.services.notifier.warn(describeInvalidSchedules(invalid), { title: t('Open Settings'), run });
    }
    this.checkAll();
  }

  /** Returns the runner of a schedule. Replaces the context's runner if its schedule is different. */
  private runnerOf(schedule: BackupSchedule): ScheduleRunner {
    const { context } = schedule;
    const existing = this.schedulesByContext.get(context);
    if (existing !== undefined && isDeepStrictEqual(schedule, existing.schedule)) return existing;
    this.stop(context);
    const runner = new ScheduleRunner(schedule, this.stateFolder, this.services, () => this.changes.fire(context));
    this.schedulesByContext.set(context, runner);
    return runner;
  }

  private stop(context: string): void {
    this.schedulesByContext.get(context)?.dispose();
    if (this.schedulesByContext.delete(context)) this.changes.fire(context);
  }

  private checkAll(): void {
    for (const each of this.schedulesByContext.values()) each.check();
  }
}

function describeInvalidSchedules(contexts: readonly string[]): Pick<Summary, 'text' | 'headline'> {
  const headline = t(
    'No backups of {0} are scheduled because the setting "{1}" is invalid.',
    joinNames(contexts),
    scheduleSettingKey,
  );
  const rules = t(
    'In each entry, "hours" must be an integer from 1 to {0} and "directory" must be an absolute path or the address of a backup location. The optional "timeOfDay" must be HH:MM, with "hours" a divisor or a multiple of 24. The optional "retention" must have a positive "keepLast", "daily", "weekly" or "monthly", and can have a positive "keepDeletedDays". The optional "expectResets" must be a list of stream names or patterns.',
    maxIntervalHours,
  );
  return { headline, text: `${headline} ${rules}` };
}
