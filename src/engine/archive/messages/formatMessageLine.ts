import { isUtf8 } from 'node:buffer';
import { parseMessageHeaders } from '../../util/messageHeaders';
import { formatNanosecondTime } from '../../util/serverTime';
import { escapeInvisible } from '../../util/text/escape';
import type { MessageRecord } from './messageSource';

/** Characters that `JSON.stringify` keeps, although they control a terminal, break a line or reorder text. */
const controlCharacters = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;
/** Text that needs no escapes: printable ASCII, except for the quotation mark and the backslash. */
const plainText = /^[ !#-[\]-~]*$/;

/** Returns a message as a JSON object and a line feed. A part that is not valid UTF-8 gets a field in base64. */
export function formatMessageLine(message: MessageRecord): string {
  const { seq, nanoseconds, bytes, subjectAt, subjectSize, headersAt, headersSize, body } = message;
  const subject = bytes.toString('utf8', subjectAt, subjectAt + subjectSize);
  const headers = bytes.toString('utf8', headersAt, headersAt + headersSize);
  const start = `"seq":${seq},"time":"${formatNanosecondTime(nanoseconds)}","subject":${quote(subject)}`;
  const data = formatIfBinary('data', body) || `,"data":${quote(body.toString())}`;
  // Decoding turns invalid bytes into U+FFFD, so most messages need no views of these parts.
  const originals =
    subject.includes('\ufffd') || headers.includes('\ufffd')
      ? formatIfBinary('subject', message.subject) + formatIfBinary('headers', message.headers)
      : '';
  return `{${start},"headers":${formatHeaders(headers)}${originals}${data}}\n`;
}

function formatHeaders(block: string): string {
  if (block === '') return '{}';
  const valuesByName = new Map<string, string>();
  for (const [name, value] of parseMessageHeaders(block)) {
    const earlier = valuesByName.get(name);
    valuesByName.set(name, earlier === undefined ? quote(value) : `${earlier},${quote(value)}`);
  }
  let members = '';
  for (const [name, values] of valuesByName) members += `${members && ','}${quote(name)}:[${values}]`;
  return `{${members}}`;
}

function formatIfBinary(field: string, bytes: Buffer): string {
  return isUtf8(bytes) ? '' : `,"${field}Base64":"${bytes.toString('base64')}"`;
}

function quote(text: string): string {
  return plainText.test(text) ? `"${text}"` : JSON.stringify(text).replace(controlCharacters, escapeInvisible);
}
