import { BackupError, type ErrorCode } from '../../errors';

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

/** Creates the error for a new snapshot that fails its verification, which can mean that the server's files are damaged. */
export function damagedSnapshotError(code: ErrorCode, problem: string, cause?: unknown): BackupError {
  const hint =
    "Keep the earlier backups, and copy the server's data directory before you repair or replace the stream.";
  const text =
    `${problem} If this happens again, the stream's files on the server may be damaged. Its log may not show this. ${hint} ` +
    'Make that copy before you restart the server, which can truncate a damaged block. A salvage of the copy saves the intact messages.';
  return new BackupError(code, text, { cause, hint, steps: [{ kind: 'salvage' }] });
}
