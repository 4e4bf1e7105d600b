import type { BackupSchedule } from '../../engine';
import { describeTime } from './format';
import { t } from './l10n';
import { shown } from './shown';

/** Where a schedule stands. */
export interface ScheduleState extends BackupSchedule {
  /** `asking`: it is due, and waits for a person's yes. `running`: in this window or another. */
  phase: 'waiting' | 'asking' | 'running';
  /** Milliseconds since 1970. */
  due: number;
  /** What went wrong the last time. */
  problem: string | undefined;
}

const soonMs = 12 * 3_600_000;

/** `14:30` within the next 12 hours, else with its date. Unlike `in 5 min` it stays true while nobody draws it again. */
export function describeDue(due: number): string {
  return describeTime(due).slice(due - Date.now() <= soonMs ? 11 : 0, 16);
}

/** What the row of a context says of its schedule. */
export function describeNextBackup({ phase, due, problem }: ScheduleState): string {
  if (phase === 'running') return t('backing up');
  if (phase === 'asking') return t('backup due');
  const time = describeDue(due);
  return problem === undefined ? t('next backup {0}', time) : t('backup failed, next {0}', time);
}

/** `Every 6 hours`. */
export function describeHours(hours: number): string {
  return hours === 1 ? t('Every hour') : t('Every {0} hours', hours);
}

/** The warning in the tooltip of a context whose last scheduled backup went wrong. */
export function scheduleNote(state: ScheduleState | undefined): { text: string } | undefined {
  if (state?.problem === undefined) return undefined;
  return { text: t('The last scheduled backup did not succeed. {0}', shown(state.problem)) };
}

/** What the tooltip of a context says of its schedule: names and values. */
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
