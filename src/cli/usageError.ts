import { BackupError, parseDuration } from '../engine';

/** Creates the error for an invalid command line, which exits with code 2. */
export function usageError(problem: string): BackupError {
  return new BackupError('invalidOption', `${problem} See --help.`);
}

/**
 * Parses the value of a flag as a whole number.
 *
 * @throws BackupError `invalidOption`
 */
export function readInteger(flag: string, text: string, min: number, max: number): number {
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  if (!(value >= min && value <= max))
    throw usageError(`--${flag} must be a number from ${min} to ${max}, not "${text}".`);
  return value;
}

/**
 * Parses the value of a flag as a duration, and returns it in milliseconds.
 *
 * @throws BackupError `invalidOption`
 */
export function readDuration(flag: string, text: string): number {
  const milliseconds = Number(parseDuration(text)) / 1_000_000;
  if (milliseconds > 0) return milliseconds;
  throw usageError(`--${flag} must be a duration with a unit, such as 90m, 26h or 7d, not "${text}".`);
}
