/** A set of a whole account, every so many hours. */
export interface BackupSchedule {
  context: string;
  hours: number;
  /** Absolute path of the folder that sets are made in. */
  directory: string;
  /** With the messages, not only the configuration. */
  data: boolean;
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
}

const hourMs = 3_600_000;

/** No attempt follows another sooner, whatever the disk says. */
export const shortestPauseMs = hourMs / 4;

/**
 * A backup is due its hours after the last set. The pause after an attempt doubles with each failure, up to those hours. An
 * incomplete set is followed early by one more at most: each takes the room of a whole one.
 *
 * @param lastSet when the last set that counts was finished
 */
export function nextBackup(
  hours: number,
  lastSet: number | undefined,
  attempt: Attempt | undefined,
  now: number,
): NextBackup {
  const due = lastSet === undefined ? 0 : lastSet + hours * hourMs;
  // One in the future is of a clock that was put back since.
  if (attempt === undefined || attempt.ended > now || attempt.ended < (lastSet ?? 0)) return { due };
  const early = (attempt.incomplete ?? 0) > 1 ? Infinity : shortestPauseMs * 2 ** Math.max(0, attempt.failures - 1);
  const pause = Math.min(early, hours * hourMs);
  return { due: Math.max(due, attempt.ended + pause), attempt };
}
