/** Allowance for the difference between the clocks of servers and of the machines that take backups. */
export const clockSkewMs = 60_000;

const rfc3339Pattern =
  /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;
/**
 * Character codes of the time that is being formatted. An export formats one for each message, and `toISOString` or
 * joining the parts takes several times as long.
 */
const timeCharacters = [...Buffer.from('0000-00-00T00:00:00.000000000Z')];

/** Checks whether a server can parse the text as a timestamp: RFC 3339 with a valid calendar date. */
export function isServerTime(text: string): boolean {
  if (!rfc3339Pattern.test(text)) return false;
  // A day that the month lacks becomes a day of the next month.
  return new Date(text.slice(0, 10)).getUTCDate() === Number(text.slice(8, 10));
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

/** Returns an RFC 3339 timestamp as {@link formatNanosecondTime} does, so that equal times are equal strings. */
export function normalizeTime(time: string): string {
  const isNormalized = time.length === timeCharacters.length && time.endsWith('Z');
  return isNormalized ? time : formatNanosecondTime(parseTimeToNanoseconds(time));
}

/** Formats nanoseconds since the Unix epoch as RFC 3339 with nine fractional digits. */
export function formatNanosecondTime(nanoseconds: bigint): string {
  const remainder = Number(nanoseconds % 1_000_000_000n);
  const borrowed = remainder < 0 ? 1 : 0;
  const date = new Date((Number(nanoseconds / 1_000_000_000n) - borrowed) * 1000);
  writeDigits(0, 4, date.getUTCFullYear());
  writeDigits(5, 7, date.getUTCMonth() + 1);
  writeDigits(8, 10, date.getUTCDate());
  writeDigits(11, 13, date.getUTCHours());
  writeDigits(14, 16, date.getUTCMinutes());
  writeDigits(17, 19, date.getUTCSeconds());
  writeDigits(20, 29, remainder + borrowed * 1e9);
  return String.fromCharCode(...timeCharacters);
}

/** Writes a number with leading zeros into `timeCharacters[start..end)`. */
function writeDigits(start: number, end: number, value: number): void {
  for (let at = end - 1, rest = value | 0; at >= start; at--, rest = (rest / 10) | 0)
    timeCharacters[at] = 0x30 + (rest % 10);
}
