import { countOf as englishCountOf, escapeInvisible, groupDigits } from '../../engine/helpers';
import { t } from './l10n';

/**
 * Formats a count with its noun: `1 message`, `12,345 messages`.
 *
 * @param noun The English noun, as a string literal at the call site. The bundle contains `{0} message` and `{0}
 * messages` for it.
 */
export function countOf(count: number | bigint, noun: string): string {
  const englishText = englishCountOf(count, noun);
  const number = englishText.slice(0, englishText.indexOf(' '));
  return t(englishText.replace(number, '{0}'), number);
}

const compactNumbers = new Intl.NumberFormat('en', { notation: 'compact' });

/** Rounds a count to at most four characters: `999`, `1.2K`, `35M`. */
export function abbreviateCount(count: number | bigint): string {
  return compactNumbers.format(count);
}

/** Formats a message count for a tree row: `1.2K messages`. */
export function abbreviateMessageCount(count: number): string {
  return count === 1 ? countOf(count, 'message') : t('{0} messages', abbreviateCount(count));
}

/** Counts the messages, keys or objects of a merge. */
export function countMerged(count: number, unit: 'message' | 'key' | 'object'): string {
  return unit === 'message' ? countOf(count, 'message') : countOf(count, unit === 'key' ? 'key' : 'object');
}

/** Joins names as `A`, `A and B` or `A, B and C`. */
export function joinNames(names: readonly string[]): string {
  return joinWithAnd(names.length < 3 ? names : [names.slice(0, -1).join(', '), ...names.slice(-1)]);
}

/** Joins names as `A and B and C`, for short lists or names that contain commas. */
export function joinWithAnd([first = '', ...others]: readonly string[]): string {
  return others.reduce((joined, name) => t('{0} and {1}', joined, name), first);
}

/** Appends the number of omitted items, if any: `A, B and 3 more`. */
export function appendOmittedCount(listed: string, omittedCount: number): string {
  return omittedCount > 0 ? t('{0} and {1} more', listed, omittedCount) : listed;
}

/** Lists at most `maxNames` names, followed by the number of omitted names. */
export function formatFirstNames(names: readonly string[], maxNames: number): string {
  return appendOmittedCount(names.slice(0, maxNames).join(', '), names.length - maxNames);
}

/** Lists at most `maxNames` streams with their invisible characters escaped: `A, B and 3 more streams`. */
export function joinFirstStreams(names: readonly string[], maxNames: number): string {
  const overflowNote = names.length > maxNames ? [countOf(names.length - maxNames, 'more stream')] : [];
  return joinNames([...names.slice(0, maxNames).map(escapeInvisible), ...overflowNote]);
}

/** Returns the name of a single stream, or the count of several: `3 streams`. */
export function formatStreamNameOrCount(streams: readonly string[]): string {
  return streams.length === 1 ? streams.join('') : countOf(streams.length, 'stream');
}

/** Formats the headline of a data loss, which is the same in every view: `6 streams lost data`. */
export function formatLostCount(count: number): string {
  return t('{0} lost data', countOf(count, 'stream'));
}

/** Formats a stream count as `3 streams`, or as `498 of 500 streams` if it is not the total. */
export function formatStreamCount(count: number, total: number): string {
  return count === total ? countOf(total, 'stream') : t('{0} of {1}', groupDigits(count), countOf(total, 'stream'));
}

/** Joins parts with a middle dot: `12 messages · 3.1 KiB`. Empty and undefined parts are omitted. */
export function joinWithDots(...parts: (string | undefined)[]): string {
  return parts.filter((part) => part !== undefined && part !== '').join(' · ');
}

/** Formats an age, such as `2 h ago`. Both arguments are in milliseconds since the epoch. */
export function describeAge(time: number, now: number): string {
  const minutes = Math.floor((now - time) / 60_000);
  if (time - now > 60_000) return t('in the future');
  if (minutes < 1) return t('just now');
  if (minutes < 60) return t('{0} min ago', minutes);
  if (minutes < 48 * 60) return t('{0} h ago', Math.floor(minutes / 60));
  return t('{0} days ago', Math.floor(minutes / (24 * 60)));
}

/** Formats milliseconds since the epoch as `2026-11-23 12:00:00` in the local time zone. */
export function describeTime(time: number): string {
  const date = new Date(time);
  const twoDigits = (number: number) => String(number).padStart(2, '0');
  const day = [date.getFullYear(), twoDigits(date.getMonth() + 1), twoDigits(date.getDate())].join('-');
  return `${day} ${[date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(':')}`;
}

/**
 * Replaces the UTC timestamps in a text with local times in the format of {@link describeTime}. Quoted values, examples
 * after "such as", and parts of paths, names and subjects are unchanged, because they must be exact.
 */
export function withLocalTimes(text: string): string {
  return text.replaceAll(
    /"[^"\n]*"|(?<![^\s(]|such as )(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z)(?![\w/\\-]|\.\w)/g,
    (match, time?: string) => (time === undefined ? match : describeTimestamp(time)),
  );
}

/** Formats an RFC 3339 timestamp like {@link describeTime}. Returns an invalid timestamp unchanged. */
export function describeTimestamp(timestamp: string): string {
  const time = Date.parse(timestamp);
  return Number.isNaN(time) ? timestamp : describeTime(time);
}

/** Formats the name of a stream or consumer, such as `ORDERS` or `NEW of ORDERS`. */
export function formatItemName({ stream, consumer }: { stream: string; consumer?: string }): string {
  return consumer === undefined ? stream : t('{0} of {1}', consumer, stream);
}
