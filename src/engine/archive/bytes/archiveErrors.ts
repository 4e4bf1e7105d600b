import { BackupError } from '../../errors';

/**
 * Creates an `archiveDamaged` error. `text` describes the problem and its location; `open.ts` adds the name of the
 * archive.
 */
export function archiveDamagedError(text: string, cause?: unknown): BackupError {
  return new BackupError('archiveDamaged', text, { cause });
}

/** Creates an `archiveTruncated` error, for input that ends too early. */
export function archiveTruncatedError(text: string): BackupError {
  return new BackupError('archiveTruncated', text);
}

/** Advice for a new snapshot that fails its verification. */
export const damagedStoreAdvice =
  "If this happens again, the stream's files on the server may be damaged. Its log may not show this. Keep the " +
  "earlier backups, and copy the server's data directory before you repair or replace the stream.";
