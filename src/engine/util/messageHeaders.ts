const messageIdHeaderPrefix = Buffer.from('\r\nNats-Msg-Id:');

/** Returns whether the headers at `bytes[start..end)` contain a message ID. Servers match the name case-sensitively. */
export function hasMessageId(bytes: Uint8Array, start: number, end: number): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).includes(messageIdHeaderPrefix);
}

/**
 * Parses a message's header block, which has a `NATS/1.0` line followed by one line per header. Skips lines that are
 * not headers.
 */
export function readMessageHeaders(block: Uint8Array): [name: string, value: string][] {
  const lines = Buffer.from(block.buffer, block.byteOffset, block.length).toString().split('\r\n').slice(1);
  return lines.flatMap((line): [string, string][] => {
    const colon = line.indexOf(':');
    return colon < 1 ? [] : [[line.slice(0, colon), line.slice(colon + 1).trim()]];
  });
}
