import { isServerTime } from './serverTime';

const timePattern = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?$/;

/**
 * Parses a sequence or time that the user typed. A time without an offset is in the local time zone.
 *
 * @returns Undefined if the text is neither.
 */
export function parseMessagePosition(text: string): { seq: bigint } | { time: string } | undefined {
  if (/^[1-9]\d{0,19}$/.test(text)) return BigInt(text) < 2n ** 64n ? { seq: BigInt(text) } : undefined;
  const [, day = '', minute = '00:00', second = ':00', zone] = timePattern.exec(text) ?? [];
  const time = `${day}T${minute}${second}`;
  if (!isServerTime(`${time}${zone ?? 'Z'}`) || Number.isNaN(Date.parse(`${time}${zone ?? ''}`))) return undefined;
  if (zone !== undefined) return { time: `${time}${zone}` };
  // `Date` keeps only milliseconds, so convert whole seconds and append the fraction as it was typed.
  const seconds = new Date(`${day}T${minute}${second.slice(0, 3)}`).toISOString().slice(0, 19);
  return { time: `${seconds}${second.slice(3)}Z` };
}
