import type { BackupSchedule, RetentionRule } from '../../../engine';
import { describeTime, joinWithDots } from '../format';
import { t } from '../l10n';
import { sanitizeLine } from '../sanitize';

/** Current state of a backup schedule. */
export interface ScheduleState extends BackupSchedule {
  /**
   * Current phase. `asking` means that the backup is due and awaits the user's confirmation. `running` means that it is
   * running in this or another window.
   */
  phase: 'waiting' | 'asking' | 'running';
  /** Due time in milliseconds since the epoch. */
  due: number;
  /** Error message of the last attempt, if it failed. */
  problem: string | undefined;
  /** Time at which the overdue backup was due, in milliseconds since the epoch. Undefined if no backup is overdue. */
  overdueSince: number | undefined;
  /** Whether the next backup will have encrypted archives. */
  isEncrypted: boolean;
}

/** Returns whether the scheduled backup failed or is overdue. A first backup that waits for permission counts as overdue. */
export function hasScheduleWarning(state: ScheduleState | undefined): boolean {
  if (state === undefined) return false;
  return (
    state.problem !== undefined || state.overdueSince !== undefined || (state.phase === 'asking' && state.due === 0)
  );
}

const timeOnlyWindowMs = 12 * 3_600_000;

/**
 * Formats a due time as `14:30` if it is within the next 12 hours, and otherwise with its date. Unlike `in 5 min`, this
 * stays correct without being refreshed.
 */
export function formatDueTime(due: number): string {
  return describeTime(due).slice(due - Date.now() <= timeOnlyWindowMs ? 11 : 0, 16);
}

/** Returns the state of a schedule for a context's row. Undefined if the schedule is only waiting for its next run. */
export function describeScheduleActivity({ phase, problem, overdueSince }: ScheduleState): string | undefined {
  if (phase === 'running') return t('backing up');
  if (phase === 'waiting' && problem !== undefined) return t('backup failed');
  if (overdueSince !== undefined) return t('backup overdue');
  return phase === 'asking' ? t('backup due') : undefined;
}

export function describeEncryption({ isEncrypted }: ScheduleState): string {
  return isEncrypted ? t('encrypted') : t('unencrypted');
}

/** Formats an interval, such as `Every 6 hours`. */
export function describeIntervalHours(hours: number): string {
  return hours === 1 ? t('Every hour') : t('Every {0} hours', hours);
}

/** Formats a retention rule: `last 3, daily 7`. */
export function describeRetention({ keepLast, daily, weekly, monthly, keepDeletedDays }: RetentionRule): string {
  const parts = [
    keepLast && t('last {0}', keepLast),
    daily && t('daily {0}', daily),
    weekly && t('weekly {0}', weekly),
    monthly && t('monthly {0}', monthly),
    keepDeletedDays && t('deleted {0}', keepDeletedDays),
  ];
  return parts.filter(Boolean).join(', ');
}

/** Returns the tooltip warning for a context whose scheduled backup failed or is overdue. */
export function buildScheduleWarning(state: ScheduleState | undefined): { text: string } | undefined {
  if (state === undefined || !hasScheduleWarning(state)) return undefined;
  const { problem, overdueSince } = state;
  if (problem !== undefined)
    return { text: t('The last scheduled backup did not succeed. {0}', sanitizeLine(problem)) };
  if (overdueSince === undefined)
    return { text: t('The first scheduled backup is waiting for your permission to connect.') };
  return { text: t('The scheduled backup has been overdue since {0}.', describeTime(overdueSince)) };
}

/** Returns the schedule's labels and values for a context's tooltip. */
export function buildScheduleTooltipLines(state: ScheduleState | undefined): [string, string][] {
  if (state === undefined) return [];
  const { hours, data, incremental, directory, phase, due, timeOfDay, retention } = state;
  const dataLabel = incremental ? t('Incremental backups') : t('Backups with data');
  const nextBackupTextByPhase = {
    waiting: describeTime(due),
    asking: t('due, waiting for your confirmation'),
    running: t('in progress'),
  };
  return [
    [
      data ? dataLabel : t('Configuration backups'),
      joinWithDots(describeIntervalHours(hours), describeEncryption(state)),
    ],
    [t('Time of day'), timeOfDay ?? ''],
    [t('Retention'), retention === undefined ? t('all backups are kept') : describeRetention(retention)],
    [t('Expected resets'), state.expectResets?.join(', ') ?? ''],
    [t('Backup folder'), directory],
    [t('Next backup'), nextBackupTextByPhase[phase]],
  ];
}
