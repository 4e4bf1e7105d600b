import { isUtf8 } from 'node:buffer';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/** Error for a file that is not in a supported encoding. The message follows the name of the file. */
export class EncodingError extends Error {
  constructor() {
    super('is not valid UTF-8 text. Save it as UTF-8');
  }
}

/**
 * Decodes a file that a user may have saved: as UTF-16 if its byte order mark specifies that, which Windows PowerShell
 * writes for `>`, and otherwise as UTF-8.
 *
 * @throws EncodingError
 */
export function decodeText(bytes: Buffer): string {
  let text: string;
  try {
    text = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new EncodingError();
  }
  // UTF-32, and UTF-16 without a byte order mark, can decode without an error.
  if (text.includes('\0')) throw new EncodingError();
  return text;
}

/**
 * Returns the result of {@link decodeText} as UTF-8. Plain UTF-8 is not copied, so a large manifest does not block the thread.
 *
 * @throws EncodingError
 */
export function toUtf8(bytes: Buffer): Buffer {
  const isPlain = getBOMEncoding(bytes) === null && isUtf8(bytes) && !bytes.includes(0);
  return isPlain ? bytes : Buffer.from(decodeText(bytes));
}

/**
 * Returns the text of a file without the parts that {@link decodeText} rejects. ASCII words remain in any common encoding, so
 * the result shows which kind of file it is. Never take a value from it.
 */
export function skimText(bytes: Buffer): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8').decode(bytes).replace(/[\0\uFFFD]/g, '');
}
