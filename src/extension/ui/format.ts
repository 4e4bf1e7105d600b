import { countOf as englishCountOf, groupDigits } from '../../engine';
import { t } from './l10n';

/**
 * `1 message`, `12,345 messages`.
 *
 * @param noun English, written out where it is used: the bundle has `{0} message` and `{0} messages` for it
 */
export function countOf(count: number | bigint, noun: string): string {
  const counted = englishCountOf(count, noun);
  const number = counted.slice(0, counted.indexOf(' '));
  return t(counted.replace(number, '{0}'), number);
}

/** `A`, `A and B`, `A, B and C`. */
export function joinNames(names: readonly string[]): string {
  return joinWithAnd(names.length < 3 ? names : [names.slice(0, -1).join(', '), ...names.slice(-1)]);
}

/** `A and B and C`, for few names, or such with commas in them. */
export function joinWithAnd([first = '', ...others]: readonly string[]): string {
  return others.reduce((joined, name) => t('{0} and {1}', joined, name), first);
}

/** `A, B and 3 more`; what is listed alone where there is no more. */
export function andMore(listed: string, more: number): string {
  return more > 0 ? t('{0} and {1} more', listed, more) : listed;
}

/** So many names at most, and how many more there are. */
export function firstNames(names: readonly string[], most: number): string {
  return andMore(names.slice(0, most).join(', '), names.length - most);
}

/** The only stream by its name, else how many they are: `3 streams`. */
export function nameOrCount(streams: readonly string[]): string {
  return streams.length === 1 ? streams.join('') : countOf(streams.length, 'stream');
}

/** `3 streams`, or of how many they are: `498 of 500 streams`. */
export function streamsOf(some: number, all: number): string {
  return some === all ? countOf(all, 'stream') : t('{0} of {1}', groupDigits(some), countOf(all, 'stream'));
}

/** Joins what there is to say: `12 messages · 3.1 KiB`. Empty parts and undefined are left out. */
export function phrase(...parts: (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined && part !== '').join(' · ');
}

/** `2 h ago`; both are milliseconds since 1970. */
export function describeAge(time: number, now: number): string {
  const minutes = Math.floor((now - time) / 60_000);
  if (minutes < 1) return t('just now');
  if (minutes < 60) return t('{0} min ago', minutes);
  if (minutes < 48 * 60) return t('{0} h ago', Math.floor(minutes / 60));
  return t('{0} days ago', Math.floor(minutes / (24 * 60)));
}

/** `2026-11-23 12:00:00` in this machine's time zone, of milliseconds since 1970. */
export function describeTime(time: number): string {
  const date = new Date(time);
  const two = (number: number) => String(number).padStart(2, '0');
  const day = [date.getFullYear(), two(date.getMonth() + 1), two(date.getDate())].join('-');
  return `${day} ${[date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')}`;
}

/** A text of reports, in which times are as files have them, with these as {@link describeTime} shows all others. */
export function withLocalTimes(text: string): string {
  return text.replaceAll(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, (time) => describeTime(Date.parse(time)));
}
