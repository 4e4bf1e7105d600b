import { EncodingError, toUtf8 } from '../util/text/decodeText';
import { sha256Of } from './privateFile';
import { readSmallFile, statRegularFile } from './readJson';

/** Maximum size of a converted file, which is read into memory. */
const maxConvertedBytes = 64 * 1024 * 1024;

/**
 * Returns the SHA-256 of a JSON text as this extension writes it: UTF-8 without a byte order mark, and LF line endings.
 * Git and editors convert these without changing the meaning, because JSON has no raw line break inside a string.
 *
 * @throws EncodingError
 */
export function sha256OfText(bytes: Buffer): string {
  const utf8 = toUtf8(bytes);
  if (!utf8.includes('\r')) return sha256Of(utf8);
  return sha256Of(Buffer.from(utf8.toString('latin1').replace(/\r\n?/g, '\n'), 'latin1'));
}

/**
 * Returns whether a file is a JSON file that differs from the original only in its encoding or line endings.
 *
 * @throws BackupError `fileAccess`
 */
export async function isConvertedText(path: string, original: { size: number; sha256: string }): Promise<boolean> {
  const maxBytes = maxConvertedBytesOf(original.size);
  if (!path.endsWith('.json') || (await statRegularFile(path)).size > maxBytes) return false;
  return isConvertedContent(await readSmallFile(path, maxBytes), original.sha256);
}

/** Returns the largest size that a text file can have after a conversion, or the limit for reading it. */
export function maxConvertedBytesOf(originalSize: number): number {
  // CRLF and UTF-16 each double the size at most, and a byte order mark adds three bytes at most.
  return Math.min(maxConvertedBytes, 4 * originalSize + 3);
}

/** Returns whether a JSON text differs from the original only in its encoding or line endings. */
export function isConvertedContent(bytes: Buffer, originalSha256: string): boolean {
  try {
    return sha256OfText(bytes) === originalSha256;
  } catch (error) {
    if (error instanceof EncodingError) return false;
    throw error;
  }
}
