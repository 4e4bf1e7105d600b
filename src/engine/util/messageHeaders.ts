const messageIdHeaderPrefix = Buffer.from('\r\nNats-Msg-Id:');

/** Returns whether the headers at `bytes[start..end)` contain a message ID. Servers match the name case-sensitively. */
export function hasMessageId(bytes: Uint8Array, start: number, end: number): boolean {
  // A view and a native search for each message would cost more than the rest of its verification.
  const { length } = messageIdHeaderPrefix;
  for (let at = start; at + length <= end; at++) {
    let matched = 0;
    while (matched < length && bytes[at + matched] === messageIdHeaderPrefix[matched]) matched++;
    if (matched === length) return true;
  }
  return false;
}

/**
 * Parses a message's header block, which has a `NATS/1.0` line followed by one line per header. Skips lines that are
 * not headers.
 */
export function readMessageHeaders(block: Uint8Array): [name: string, value: string][] {
  if (block.length === 0) return [];
  return parseMessageHeaders(Buffer.from(block.buffer, block.byteOffset, block.length).toString());
}

/** Parses a header block that is already decoded. See {@link readMessageHeaders}. */
export function parseMessageHeaders(block: string): [name: string, value: string][] {
  const headers: [string, string][] = [];
  // This runs for every exported message, and `split` and `flatMap` take several times as long.
  for (let end = block.indexOf('\r\n'); end >= 0;) {
    const start = end + 2;
    end = block.indexOf('\r\n', start);
    const line = end < 0 ? block.slice(start) : block.slice(start, end);
    const colon = line.indexOf(':');
    if (colon > 0) headers.push([line.slice(0, colon), line.slice(colon + 1).trim()]);
  }
  return headers;
}
