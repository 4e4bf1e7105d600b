import { isUtf8 } from 'node:buffer';

/** Bytes that are not valid in their encoding. The message follows the name of a file and never quotes its contents. */
export class EncodingError extends Error {
  /** @param line 1-based number of the first line with an invalid byte, if known. */
  constructor(
    message: string,
    readonly line?: number,
  ) {
    super(message);
  }
}

/**
 * Converts a file that a user may have saved to UTF-8 without a byte order mark. Accepts UTF-8 and UTF-16, which
 * Windows PowerShell writes for `>`. UTF-8 input is not copied.
 *
 * @throws EncodingError
 */
export function toUtf8(bytes: Buffer): Buffer {
  const encoding = detectEncoding(bytes);
  if (encoding === 'utf-32') throw new EncodingError('is encoded as UTF-32. Save it as UTF-8');
  if (encoding !== 'utf-8') return Buffer.from(decodeUtf16(bytes, encoding));
  if (!isUtf8(bytes)) throw new EncodingError('is not valid UTF-8. Save it as UTF-8', findInvalidLine(bytes));
  return bytes.toString('hex', 0, 3) === 'efbbbf' ? bytes.subarray(3) : bytes;
}

/**
 * Decodes a file that a user may have saved, in any encoding that {@link toUtf8} accepts.
 *
 * @throws EncodingError
 */
export function decodeText(bytes: Buffer): string {
  return toUtf8(bytes).toString();
}

/**
 * Decodes like {@link decodeText}, but replaces invalid bytes with U+FFFD. Use it if those can be in a part of the file
 * that has no effect, such as a comment.
 *
 * @throws EncodingError for UTF-32.
 */
export function decodeTextLeniently(bytes: Buffer): string {
  const encoding = detectEncoding(bytes);
  return encoding === 'utf-32' ? decodeText(bytes) : new TextDecoder(encoding).decode(bytes);
}

/** Detects the encoding from the byte order mark, or else from the zero bytes of two leading ASCII characters. */
function detectEncoding(bytes: Buffer): 'utf-8' | 'utf-16le' | 'utf-16be' | 'utf-32' {
  const start = bytes.toString('hex', 0, 4);
  if (start === 'fffe0000' || start === '0000feff') return 'utf-32';
  if (/^(fffe|((?!00)..00){2})/.test(start)) return 'utf-16le';
  return /^(feff|(00(?!00)..){2})/.test(start) ? 'utf-16be' : 'utf-8';
}

function decodeUtf16(bytes: Buffer, encoding: 'utf-16le' | 'utf-16be'): string {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new EncodingError('starts as UTF-16 but is not valid UTF-16. Save it as UTF-8');
  }
}

/** Largest file that is searched for its first invalid line, so that the search cannot block the thread. */
const maxSearchedBytes = 128 * 1024;

function findInvalidLine(bytes: Buffer): number | undefined {
  if (bytes.length > maxSearchedBytes) return undefined;
  const lines = bytes.toString('latin1').split('\n');
  return lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1'))) + 1;
}
