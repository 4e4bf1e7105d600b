import { ErrorCode, NatsError } from 'nats/lib/nats-base-client/core';
import type { Subject } from './subject';

interface Publication {
  subject: Subject;
  reply: string;
  headers: readonly (readonly [name: string, value: string])[];
  data: Uint8Array | string;
}

/** Matches a name that has anything but the visible ASCII characters other than a colon. */
const invalidHeaderName = /[^!-9;-~]/;

/**
 * Returns the protocol command that publishes a message. It needs one pooled buffer, whereas the client allocates separate memory for
 * the first line and for the headers.
 *
 * @throws NatsError as the client does, for an invalid header or a message above `maxPayload`
 */
export function encodePublish({ subject, reply, headers, data }: Publication, maxPayload = Infinity): Buffer {
  let block = '';
  for (const [name, value] of headers) {
    if (invalidHeaderName.test(name) || /[\r\n]/.test(value))
      throw new NatsError(
        `the header ${JSON.stringify(name)} has a character that is not allowed`,
        ErrorCode.BadHeader,
      );
    block += `${name}: ${value.trim()}\r\n`;
  }
  block &&= `NATS/1.0\r\n${block}\r\n`;
  const headerBytes = Buffer.byteLength(block);
  const dataBytes = Buffer.byteLength(data);
  const size = headerBytes + dataBytes;
  if (size > maxPayload) throw NatsError.errorForCode(ErrorCode.MaxPayloadExceeded);
  const line = block === '' ? `PUB ${subject} ${reply} ${size}` : `HPUB ${subject} ${reply} ${headerBytes} ${size}`;
  const head = `${line}\r\n${block}`;
  if (typeof data === 'string') return Buffer.from(`${head}${data}\r\n`);
  const command = Buffer.allocUnsafe(Buffer.byteLength(head) + dataBytes + 2);
  command.set(data, command.write(head));
  command.writeUInt16BE(0x0d0a, command.length - 2);
  return command;
}
