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
export function nextScheduledTime(after: number, hours: number, timeOfDay: string): number {
  const [hour = 0, minute = 0] = timeOfDay.split(':').map(Number);
  const day = new Date(after);
  const timeAt = (hoursFromMidnight: number) =>
    new Date(day.getFullYear(), day.getMonth(), day.getDate(), hoursFromMidnight, minute).getTime();
  const step = Math.min(hours, 24);
  let next = hour % step;
  while (timeAt(next) <= after) next += step;
  return timeAt(next + hours - step);
}
