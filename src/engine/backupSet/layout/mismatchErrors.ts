import { BackupError } from '../../errors';

/** Returns the error for a file whose size differs from the one in its manifest. */
export function sizeMismatchError(path: string, size: number, listedSize: number): BackupError {
  const message = `${path} is ${size} bytes long, but the manifest lists ${listedSize}.`;
  return new BackupError(size < listedSize ? 'archiveTruncated' : 'archiveMismatch', message, { path });
}

/** Returns the error for a file whose SHA-256 differs from the one in its manifest. */
export function hashMismatchError(path: string): BackupError {
  return new BackupError('archiveMismatch', `${path} is not the file that was backed up: its SHA-256 differs.`, {
    path,
  });
}
