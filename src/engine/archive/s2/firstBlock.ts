const identifierBytes = 10;
const headerBytes = 4;

/** Number of bytes at the start of an S2 stream that are needed to determine the length of its first block. */
export const firstBlockHeaderEnd = identifierBytes + headerBytes;

/**
 * Returns the offset at which the first block of an S2 stream ends. A server can decode the block once it has that many
 * bytes.
 */
export function endOfFirstBlock(streamStart: Uint8Array): number {
  const [a = 0, b = 0, c = 0] = streamStart.subarray(identifierBytes + 1, firstBlockHeaderEnd);
  return firstBlockHeaderEnd + (a | (b << 8) | (c << 16));
}
