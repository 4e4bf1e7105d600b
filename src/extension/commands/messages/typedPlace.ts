import { isServerTime, type MessageQuery } from '../../../engine';
import { isSequence } from '../options/messageOptions';

const typedTime = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?$/;

/** The sequence or time that a person typed. Times are of this machine's time zone unless they say another one. */
export function typedPlace(text: string): Pick<MessageQuery, 'from' | 'since'> | undefined {
  if (isSequence(text)) return { from: BigInt(text) };
  const [, day = '', minute = '00:00', second = ':00', zone] = typedTime.exec(text) ?? [];
  const time = `${day}T${minute}${second}`;
  if (!isTime(`${time}${zone ?? 'Z'}`)) return undefined;
  return { since: zone === undefined ? new Date(time).toISOString() : `${time}${zone}` };
}

/** Whether a text is a time in RFC 3339, with a possible offset from UTC. */
export function isTime(text: string): boolean {
  return isServerTime(text) && !Number.isNaN(Date.parse(text));
}
