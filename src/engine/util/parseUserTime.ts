import { dayMs } from './dayMs';
import { isServerTime } from './serverTime';

const datePattern = /(?<day>\d{4}[-/]\d\d[-/]\d\d)/.source;
const clockPattern = /(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d+))?)?/.source;
/** A zone's abbreviation is ambiguous, so it is accepted only after an offset, as in Go's `+0100 CET`. */
const zonePattern = /(?<zone>Z|UTC|GMT|(?<zoneHours>[+-]\d\d):?(?<zoneMinutes>\d\d)?(?: [A-Z]{3,5}| [+-]\d+)?)/.source;
const timePattern = new RegExp(`^(?:${datePattern}(?:T| +|$))?(?:${clockPattern} ?)?${zonePattern}?$`, 'i');

/** The units of a relative time. Months and years have no fixed length, and are not accepted. */
const units: readonly [names: RegExp, milliseconds: number][] = [
  [/^(s|secs?|seconds?)$/i, 1000],
  // In the NATS CLI, `M` is a month.
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hrs?|hours?)$/i, 3_600_000],
  [/^(d|days?)$/i, dayMs],
  [/^(w|weeks?)$/i, 7 * dayMs],
];

/**
 * Parses a time that the user typed or copied: RFC 3339 and its common variants, a line of the server's log, the name of a
 * backup set, or a relative time such as `2h ago`. A time without a zone is local, and a time without a date is today.
 *
 * @returns An RFC 3339 timestamp, or undefined if the text is not a time.
 */
export function parseUserTime(text: string, now = new Date()): string | undefined {
  const trimmed = text.trim();
  if (/ ago$/i.test(trimmed)) return subtractAge(now, trimmed.slice(0, -'ago'.length));
  // `10:00-11:00` is more likely a range than a time with an offset.
  if (/^\d+:[\d:.]+-/.test(trimmed)) return undefined;
  const bare = trimmed
    .replace(/(?:UTC|GMT)([+-])(\d\d?)/i, (_, sign: string, hours: string) => sign + hours.padStart(2, '0'))
    .replace(/^\[\d+\] | \[(?:INF|WRN|ERR|FTL|DBG|TRC)\].*/g, '')
    .replace(/T(\d\d)-(\d\d)-([\d.]+Z)$/, 'T$1:$2:$3');
  return parseAbsoluteTime(bare, now);
}

/** Converts an RFC 3339 timestamp to UTC. `Date` keeps only milliseconds, so the fraction is copied as text. */
export function toUtcTime(time: string): string {
  const [fraction = ''] = /\.\d+/.exec(time) ?? [];
  return new Date(time.replace(fraction, '')).toISOString().replace('.000', fraction);
}

function parseAbsoluteTime(text: string, now: Date): string | undefined {
  const parts = timePattern.exec(text)?.groups ?? {};
  const { day, hour, minute = '00', second = '00', fraction, zone, zoneHours, zoneMinutes = '00' } = parts;
  if (day === undefined && hour === undefined) return undefined;
  const offset = zone && (zoneHours === undefined ? 'Z' : `${zoneHours}:${zoneMinutes}`);
  const offsetMs = offset === undefined ? -now.getTimezoneOffset() * 60_000 : -Date.parse(`1970-01-01T00:00${offset}`);
  if (Number.isNaN(offsetMs)) return undefined;
  const date = day?.replaceAll('/', '-') ?? new Date(now.getTime() + offsetMs).toISOString().slice(0, 10);
  const time = `${date}T${(hour ?? '').padStart(2, '0')}:${minute}:${second}${fraction ? `.${fraction}` : ''}`;
  if (!isServerTime(`${time}Z`)) return undefined;
  return offset === undefined ? toUtcTime(time) : time + offset;
}

function subtractAge(now: Date, age: string): string | undefined {
  const parts = [...age.matchAll(/(\d+(?:\.\d+)?) *([a-z]+) */giy)];
  if (parts.map(([part]) => part).join('') !== age) return undefined;
  let time = now.getTime();
  for (const [, count, unit = ''] of parts)
    time -= Number(count) * (units.find(([names]) => names.test(unit))?.[1] ?? NaN);
  return time >= 0 ? `${new Date(time).toISOString().slice(0, 19)}Z` : undefined;
}
