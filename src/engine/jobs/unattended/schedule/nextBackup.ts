import type { RetentionRule } from '../../../catalog/retention/retentionSlots';

/** A schedule that backs up an entire account at a fixed interval. */
export interface BackupSchedule {
  context: string;
  hours: number;
  /** Absolute path or `s3://` address of the location in which backup sets are created. */
  directory: string;
  /** Whether to back up the messages in addition to the configuration. */
  data: boolean;
  /** See `BackupRequest`. Default: false. */
  incremental?: boolean;
  /** See `BackupRequest`. */
  memoryStreams?: boolean;
  /** Names and patterns of the streams that applications routinely purge or recreate. Default: none. */
  expectResets?: string[];
  /** Local time such as `02:30`. If undefined, the interval counts from the last backup. */
  timeOfDay?: string;
  /** Retention rule that is applied after each successful scheduled backup. If undefined, nothing is deleted. */
  retention?: RetentionRule;
}

/** The most recent run of a schedule. Times are in milliseconds since the epoch. */
export interface BackupAttempt {
  ended: number;
  /** Number of consecutive attempts, including this one, that created no backup set. */
  failures: number;
  /** Number of consecutive attempts that created an incomplete set. */
  incomplete?: number;
  /** Error message of the attempt. */
  problem?: string;
}

/** Due time and status of a schedule's next backup. */
export interface NextBackup {
  /** Due time in milliseconds since the epoch. In the past if the backup is due. */
  due: number;
  /** The last attempt. Undefined if a set was created after it. */
  attempt?: BackupAttempt;
  /**
   * Time at which the pending backup was due. Set only if that time is more than an hour ago and an earlier backup
   * exists.
   */
  overdueSince?: number;
  /** Error of the latest run that failed since the last successful backup. Set by `ScheduledBackup`. */
  problem?: string;
}

const hourMs = 3_600_000;

/** Minimum delay between two attempts, regardless of the state on disk. */
export const minRetryDelayMs = hourMs / 4;

/** Time that a due backup has to finish before it is overdue. */
const overdueGraceMs = hourMs;

/**
 * Computes when the next backup is due: `hours` after the last set, or at the next scheduled time of day. The retry
 * delay doubles with each failure, up to that interval. An incomplete set is retried early only once, because each one
 * uses as much disk space as a complete set.
 *
 * @param lastBackupTime Time at which the last successful backup finished.
 */
export function computeNextBackup(
  { hours, timeOfDay }: Pick<BackupSchedule, 'hours' | 'timeOfDay'>,
  lastBackupTime: number | undefined,
  attempt: BackupAttempt | undefined,
  now: number,
): NextBackup {
  const computeDueTime = (time: number) =>
    timeOfDay === undefined ? time + hours * hourMs : nextScheduledTime(time, hours, timeOfDay);
  const due = lastBackupTime === undefined ? 0 : computeDueTime(lastBackupTime);
  const overdue = lastBackupTime !== undefined && now > due + overdueGraceMs ? { overdueSince: due } : {};
  // An attempt in the future means that the clock was set back, so ignore it.
  if (attempt === undefined || attempt.ended > now || attempt.ended < (lastBackupTime ?? 0)) return { due, ...overdue };
  const backoffMs = (attempt.incomplete ?? 0) > 1 ? Infinity : minRetryDelayMs * 2 ** Math.max(0, attempt.failures - 1);
  const retryDelayMs = Math.max(minRetryDelayMs, Math.min(backoffMs, computeDueTime(attempt.ended) - attempt.ended));
  const retry = attempt.ended + retryDelayMs;
  // The first run of a schedule does not wait for the interval after an earlier backup, so neither does its retry.
  const hasFailed = attempt.failures > 0 || (attempt.incomplete ?? 0) > 0;
  return { due: hasFailed ? retry : Math.max(due, retry), attempt, ...overdue };
}

/** Returns when the backup is due that follows a successful one at `now`, in milliseconds since the epoch. */
export function predictFollowingBackup(schedule: Pick<BackupSchedule, 'hours' | 'timeOfDay'>, now: number): number {
  return computeNextBackup(schedule, now, { ended: now, failures: 0 }, now).due;
}

/** Returns whether a value is a 24-hour time such as `02:30`. */
export function isTimeOfDay(value: unknown): value is string {
  return typeof value === 'string' && /^([01]\d|2[0-3]):[0-5]\d$/.test(value);
}

/** Returns whether an interval reaches the same time of day again: it divides a day, or is a whole number of days. */
export function canHaveTimeOfDay(hours: number): boolean {
  return 24 % hours === 0 || hours % 24 === 0;
}

/**
 * Returns the first scheduled time after a backup, in milliseconds since 1970. Times follow the local clock. If daylight
 * saving time skips a time, the backup runs that much later; if it repeats a time, only the first occurrence counts.
 *
 * @param hours interval that satisfies {@link canHaveTimeOfDay}
 */
function nextScheduledTime(after: number, hours: number, timeOfDay: string): number {
  const [hour = 0, minute = 0] = timeOfDay.split(':').map(Number);
  const day = new Date(after);
  const timeAt = (hoursFromMidnight: number) =>
    new Date(day.getFullYear(), day.getMonth(), day.getDate(), hoursFromMidnight, minute).getTime();
  const step = Math.min(hours, 24);
  let next = hour % step;
  while (timeAt(next) <= after) next += step;
  return timeAt(next + hours - step);
}
