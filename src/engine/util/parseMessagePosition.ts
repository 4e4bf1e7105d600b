import { isServerTime } from './serverTime';

const timePattern = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d)?(\.\d+)?(Z|[+-]\d\d:\d\d)?)?$/;

/** Returns whether the text is a number that a server accepts as a sequence. */
export function isSequence(text: string): boolean {
  return /^\d{1,20}$/.test(text) && BigInt(text) < 2n ** 64n;
}

/** Returns whether the text is an RFC 3339 timestamp, which may have an offset from UTC. */
export function isRfc3339Timestamp(text: string): boolean {
  return isServerTime(text) && !Number.isNaN(Date.parse(text));
}

/**
 * Parses a sequence or time that the user typed. A time without an offset is in the local time zone, and a time
 * without a date is today.
 *
 * @returns Undefined if the text is neither.
 */
export function parseMessagePosition(text: string, now = new Date()): { seq: bigint } | { time: string } | undefined {
  if (isSequence(text)) return { seq: BigInt(text) };
  const dated = /^\d\d:[\d:.]+$/.test(text) ? `${formatLocalDate(now)} ${text}` : text;
  const [, day = '', minute = '00:00', second, fraction = '', zone] = timePattern.exec(dated) ?? [];
  const time = `${day}T${minute}${second ?? ':00'}`;
  if (!isRfc3339Timestamp(`${time}${zone ?? 'Z'}`) || (second === undefined && fraction !== '')) return undefined;
  if (zone !== undefined) return { time: `${time}${fraction}${zone}` };
  // `Date` keeps only milliseconds, so the fraction is appended as it was typed.
  return { time: `${new Date(time).toISOString().slice(0, 19)}${fraction}Z` };
}

function formatLocalDate(date: Date): string {
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}
