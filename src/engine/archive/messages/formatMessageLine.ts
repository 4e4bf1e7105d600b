import { isUtf8 } from 'node:buffer';
import { groupBy } from '../../util/groupBy';
import { readMessageHeaders } from '../../util/messageHeaders';
import { formatNanosecondTime } from '../../util/serverTime';
import { escapeInvisible } from '../../util/text/escape';
import type { MessageRecord } from './messageSource';

/** Characters that `JSON.stringify` keeps, although they control a terminal, break a line or reorder text. */
const controlCharacters = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** Returns a message as a JSON object and a line feed. A part that is not valid UTF-8 gets a field in base64. */
export function formatMessageLine({ seq, nanoseconds, subject, headers, body }: MessageRecord): string {
  const start = `"seq":${seq},"time":"${formatNanosecondTime(nanoseconds)}","subject":${quote(subject.toString())}`;
  const data = formatIfBinary('data', body) || `,"data":${quote(body.toString())}`;
  const originals = formatIfBinary('subject', subject) + formatIfBinary('headers', headers);
  return `{${start},"headers":${formatHeaders(headers)}${originals}${data}}\n`;
}

function formatHeaders(block: Buffer): string {
  if (block.length === 0) return '{}';
  const members = [...groupBy(readMessageHeaders(block), ([name]) => name)].map(
    ([name, lines]) => `${quote(name)}:[${lines.map(([, value]) => quote(value)).join(',')}]`,
  );
  return `{${members.join(',')}}`;
}

function formatIfBinary(field: string, bytes: Buffer): string {
  return isUtf8(bytes) ? '' : `,"${field}Base64":"${bytes.toString('base64')}"`;
}

function quote(text: string): string {
  return JSON.stringify(text).replace(controlCharacters, escapeInvisible);
}
