import type { MessageQuery } from '../../../engine';
import { isServerTime } from '../../../engine/helpers';
import { isSequence } from '../options/messageOptions';

const timePattern = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?$/;

/** Parses a sequence or time that the user typed. A time without an offset is in the local time zone. */
export function parseMessagePosition(text: string): Pick<MessageQuery, 'from' | 'since'> | undefined {
  if (isSequence(text)) return { from: BigInt(text) };
  const [, day = '', minute = '00:00', second = ':00', zone] = timePattern.exec(text) ?? [];
  const time = `${day}T${minute}${second}`;
  if (!isRfc3339Timestamp(`${time}${zone ?? 'Z'}`)) return undefined;
  return { since: zone === undefined ? new Date(time).toISOString() : `${time}${zone}` };
}

/** Returns whether the text is an RFC 3339 timestamp, which may have an offset from UTC. */
export function isRfc3339Timestamp(text: string): boolean {
  return isServerTime(text) && !Number.isNaN(Date.parse(text));
}
