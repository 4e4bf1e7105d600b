import type { RetentionRule } from '../../catalog/retentionSlots';
import { nextScheduledTime } from './timeOfDay';

/** A set of a whole account, every so many hours. */
export interface BackupSchedule {
  context: string;
  hours: number;
  /** Absolute path of the folder that sets are made in. */
  directory: string;
  /** With the messages, not only the configuration. */
  data: boolean;
  /** Local time such as `02:30`. If undefined, the interval counts from the last backup. */
  timeOfDay?: string;
  /** Rule that is applied after each successful scheduled backup. If undefined, nothing is deleted. */
  retention?: RetentionRule;
}

/** The last time that a schedule was carried out. Times are milliseconds since 1970. */
export interface Attempt {
  ended: number;
  /** How many in a row left no set, this one included. */
  failures: number;
  /** How many in a row left an incomplete one. */
  incomplete?: number;
  /** What went wrong. */
  problem?: string;
}

/** Where a schedule stands. */
export interface NextBackup {
  /** Milliseconds since 1970; in the past where it is due. */
  due: number;
  /** Unless a set was made since. */
  attempt?: Attempt;
  /** Time at which the missing backup was due. Only set if that was more than an hour ago and an earlier backup exists. */
  overdueSince?: number;
  /** Error of the latest run that failed since the last successful backup. Set by `ScheduledBackup`. */
  problem?: string;
}

const hourMs = 3_600_000;

/** No attempt follows another sooner, whatever the disk says. */
export const shortestPauseMs = hourMs / 4;

/** Time that a due backup has to finish before it is overdue. */
const overdueGraceMs = hourMs;

/**
 * A backup is due its hours after the last set, or at the next scheduled time of day. The pause after an attempt doubles with each failure, up to those hours. An
 * incomplete set is followed early by one more at most: each takes the room of a whole one.
 *
 * @param lastSet when the last set that counts was finished
 */
export function nextBackup(
  { hours, timeOfDay }: Pick<BackupSchedule, 'hours' | 'timeOfDay'>,
  lastSet: number | undefined,
  attempt: Attempt | undefined,
  now: number,
): NextBackup {
  const dueAfter = (time: number) =>
    timeOfDay === undefined ? time + hours * hourMs : nextScheduledTime(time, hours, timeOfDay);
  const due = lastSet === undefined ? 0 : dueAfter(lastSet);
  const overdue = lastSet !== undefined && now > due + overdueGraceMs ? { overdueSince: due } : {};
  // One in the future is of a clock that was put back since.
  if (attempt === undefined || attempt.ended > now || attempt.ended < (lastSet ?? 0)) return { due, ...overdue };
  const early = (attempt.incomplete ?? 0) > 1 ? Infinity : shortestPauseMs * 2 ** Math.max(0, attempt.failures - 1);
  const pause = Math.max(shortestPauseMs, Math.min(early, dueAfter(attempt.ended) - attempt.ended));
  return { due: Math.max(due, attempt.ended + pause), attempt, ...overdue };
}
