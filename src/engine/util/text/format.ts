import type { Integer } from '../../model';

/**
 * Formats a number as `12,345` or `1,234.5`. Avoids `toLocaleString`, whose first call blocks the thread for 20 to 70
 * ms.
 */
export function groupDigits(value: number | bigint): string {
  return String(value).replace(/\d+/, (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ','));
}

/** Formats a count with its singular or plural noun: `1 message`, `12,345 messages`, `2 entries`. */
export function countOf(count: number | bigint, noun: string): string {
  const plural = /[^aeiou]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`;
  return `${groupDigits(count)} ${Number(count) === 1 ? noun : plural}`;
}

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** Formats a size in binary units, with one decimal for values below ten: `13 MiB`, `1.5 GiB`. */
export function formatBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  const digits = unit > 0 && value < 10 ? 1 : 0;
  return `${value.toFixed(digits)} ${units[unit]}`;
}

const nanosecondsPerSecond = 1_000_000_000n;

/** Units of a minute or more, each with the minimum duration at which it is used. Days are used from 48 hours. */
const largeUnits: [unit: string, length: bigint, from: bigint][] = [
  ['d', 86_400n * nanosecondsPerSecond, 172_800n * nanosecondsPerSecond],
  ['h', 3600n * nanosecondsPerSecond, 3600n * nanosecondsPerSecond],
  ['min', 60n * nanosecondsPerSecond, 60n * nanosecondsPerSecond],
];

const smallUnits: [unit: string, length: bigint][] = [
  ['s', nanosecondsPerSecond],
  ['ms', 1_000_000n],
  ['µs', 1000n],
  ['ns', 1n],
];

/**
 * Formats nanoseconds without rounding: `24 h`, `7 d 12 h`, `1 min 30 s`, `1.5 ms`. Negative values get a minus sign.
 */
export function formatDuration(nanoseconds: Integer): string {
  const total = BigInt(nanoseconds);
  if (total < 0n) return `-${formatDuration(-total)}`;
  const words: string[] = [];
  let rest = total;
  for (const [unit, length, from] of largeUnits) {
    if (rest < from) continue;
    words.push(`${rest / length} ${unit}`);
    rest %= length;
  }
  if (rest > 0n || words.length === 0)
    words.push(words.length === 0 ? formatBelowMinute(rest) : formatDecimal(rest, nanosecondsPerSecond, 's'));
  return words.join(' ');
}

function formatBelowMinute(nanoseconds: bigint): string {
  for (const [unit, length] of smallUnits) if (nanoseconds >= length) return formatDecimal(nanoseconds, length, unit);
  return '0 s';
}

function formatDecimal(nanoseconds: bigint, length: bigint, unit: string): string {
  const digits = length.toString().length - 1;
  const fraction = (nanoseconds % length).toString().padStart(digits, '0').replace(/0+$/, '');
  return `${nanoseconds / length}${fraction === '' || digits === 0 ? '' : `.${fraction}`} ${unit}`;
}

/** Formats an age in whole minutes or, below a minute, in whole seconds. */
export function formatAge(milliseconds: number): string {
  const unitMs = milliseconds < 60_000 ? 1000 : 60_000;
  return formatDuration(BigInt(Math.max(0, Math.floor(milliseconds / unitMs)) * unitMs) * 1_000_000n);
}

/** Joins names into a list: `A`, `A and B`, `A, B and C`. */
export function joinNames(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** Joins at most `max` names into a list, and counts the others: `A, B and 7 more`. */
export function joinFirstNames(names: readonly string[], max: number): string {
  return joinNames(names.length > max ? [...names.slice(0, max), `${names.length - max} more`] : names);
}

/** Lists at most `max` names like {@link joinFirstNames}, but uses only commas if none is omitted: `A, B, C`. */
export function formatFirstNames(names: readonly string[], max: number): string {
  return names.length > max ? joinFirstNames(names, max) : names.join(', ');
}

/** Ends a text with a period if it has no final punctuation, like a server's error or a sentence that ends in a path. */
export function withFinalPeriod(text: string): string {
  return text.trimEnd().replace(/[^.!?]$/, '$&.');
}
