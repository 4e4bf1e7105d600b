import { isDeepStrictEqual } from 'node:util';
import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { hasScheduleWarning, type ScheduleState } from '../../ui/texts/scheduleText';
import { Disposables } from '../disposables';
import type { RefreshRequests } from '../refreshRequests';
import { ScheduleRunner, type ScheduleServices } from './scheduleRunner';
import { maxIntervalHours, readSchedules, scheduleSettingKey } from './scheduleSetting';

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
      workspace.onDidChangeConfiguration(
        (event) => event.affectsConfiguration(scheduleSettingKey) && this.syncWithSetting(),
      ),
    );
    this.syncWithSetting();
  }

  /** Returns the state of a context's schedule. Undefined if it has no schedule or the state has not been read yet. */
  stateOf(context: string): ScheduleState | undefined {
    return this.schedulesByContext.get(context)?.state;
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
    for (const [context, each] of this.schedulesByContext) {
      if (schedules.some((schedule) => isDeepStrictEqual(schedule, each.schedule))) continue;
      each.dispose();
      this.schedulesByContext.delete(context);
      this.changes.fire(context);
    }
    for (const schedule of schedules.filter(({ context }) => !this.schedulesByContext.has(context))) {
      const notifyStateChanged = () => this.changes.fire(schedule.context);
      this.schedulesByContext.set(
        schedule.context,
        new ScheduleRunner(schedule, this.stateFolder, this.services, notifyStateChanged),
      );
    }
    if (invalid.length > 0) this.services.notifier.warn(describeInvalidSchedules(invalid));
    this.checkAll();
  }

  private checkAll(): void {
    for (const each of this.schedulesByContext.values()) each.check();
  }
}

function describeInvalidSchedules(contexts: readonly string[]): string {
  return t(
    'No backups of {0} are scheduled because the setting "{1}" is invalid. In each entry, "hours" must be an integer from 1 to {2} and "directory" must be an absolute path or the address of a backup location. The optional "timeOfDay" must be HH:MM, with "hours" a divisor or a multiple of 24. The optional "retention" must have a positive "keepLast", "daily", "weekly" or "monthly", and can have a positive "keepDeletedDays". The optional "expectResets" must be a list of stream names or patterns.',
    joinNames(contexts),
    scheduleSettingKey,
    maxIntervalHours,
  );
}
