import type { BackupSchedule } from '../../engine';
import { describeTime } from './format';
import { t } from './l10n';
import { shown } from './shown';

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
}

const soonMs = 12 * 3_600_000;

/**
 * Formats a due time as `14:30` if it is within the next 12 hours, and otherwise with its date. Unlike `in 5 min`, this
 * stays correct without being refreshed.
 */
export function describeDue(due: number): string {
  return describeTime(due).slice(due - Date.now() <= soonMs ? 11 : 0, 16);
}

/** Returns the schedule text for a context's tree item. */
export function describeNextBackup({ phase, due, problem }: ScheduleState): string {
  if (phase === 'running') return t('backing up');
  if (phase === 'asking') return t('backup due');
  const time = describeDue(due);
  return problem === undefined ? t('next backup {0}', time) : t('backup failed, next {0}', time);
}

/** Formats an interval, such as `Every 6 hours`. */
export function describeHours(hours: number): string {
  return hours === 1 ? t('Every hour') : t('Every {0} hours', hours);
}

/** Returns the tooltip warning for a context whose last scheduled backup failed. */
export function scheduleNote(state: ScheduleState | undefined): { text: string } | undefined {
  if (state?.problem === undefined) return undefined;
  return { text: t('The last scheduled backup did not succeed. {0}', shown(state.problem)) };
}

/** Returns the schedule's labels and values for a context's tooltip. */
export function scheduleLines(state: ScheduleState | undefined): [string, string][] {
  if (state === undefined) return [];
  const { hours, data, directory, phase, due } = state;
  const next = { waiting: describeTime(due), asking: t('due, and waits for you'), running: t('under way') };
  return [
    [data ? t('Backups with data') : t('Backups of the configuration'), describeHours(hours)],
    [t('Backup folder'), directory],
    [t('Next backup'), next[phase]],
  ];
}
