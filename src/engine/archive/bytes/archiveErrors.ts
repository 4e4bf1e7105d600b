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
