const messageIdHeaderPrefix = Buffer.from('\r\nNats-Msg-Id:');

/** Returns whether the headers at `bytes[start..end)` contain a message ID. Servers match the name case-sensitively. */
export function hasMessageId(bytes: Uint8Array, start: number, end: number): boolean {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).includes(messageIdHeaderPrefix);
}
