import { parseUserTime } from './parseUserTime';
import { isServerTime } from './serverTime';

/** Returns whether the text is a number that a server accepts as a sequence. */
export function isSequence(text: string): boolean {
  return /^\d{1,20}$/.test(text) && BigInt(text) < 2n ** 64n;
}

/** Returns whether the text is an RFC 3339 timestamp, which may have an offset from UTC. */
export function isRfc3339Timestamp(text: string): boolean {
  return isServerTime(text) && !Number.isNaN(Date.parse(text));
}

/**
 * Parses a sequence, or a time as {@link parseUserTime} accepts it.
 *
 * @returns Undefined if the text is neither.
 */
export function parseMessagePosition(text: string, now = new Date()): { seq: bigint } | { time: string } | undefined {
  if (isSequence(text)) return { seq: BigInt(text) };
  const time = parseUserTime(text, now);
  return time === undefined ? undefined : { time };
}
