/** Allowance for the difference between the clocks of servers and of the machines that take backups. */
export const clockSkewMs = 60_000;

const rfc3339Pattern = /^\d{4}-\d\d-\d\dT([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/** Checks whether a server can parse the text as a timestamp: RFC 3339 with a valid calendar date. */
export function isServerTime(text: string): boolean {
  const day = text.slice(0, 10);
  const startOfDay = new Date(`${day}T00:00:00Z`);
  return rfc3339Pattern.test(text) && !Number.isNaN(startOfDay.getTime()) && startOfDay.toISOString().startsWith(day);
}

/**
 * Converts an RFC 3339 timestamp to nanoseconds since the Unix epoch.
 *
 * @throws RangeError if the text cannot be parsed.
 */
export function parseTimeToNanoseconds(time: string): bigint {
  const [fraction = ''] = /\.\d+/.exec(time) ?? [];
  return BigInt(Date.parse(time.replace(fraction, ''))) * 1_000_000n + BigInt(fraction.slice(1, 10).padEnd(9, '0'));
}

/** Formats nanoseconds since the Unix epoch as RFC 3339 with nine fractional digits. */
export function formatNanosecondTime(nanoseconds: bigint): string {
  const second = 1_000_000_000n;
  const fraction = ((nanoseconds % second) + second) % second;
  const seconds = new Date(Number((nanoseconds - fraction) / 1_000_000n)).toISOString().slice(0, 19);
  return `${seconds}.${String(fraction).padStart(9, '0')}Z`;
}
