import type { Writable } from 'node:stream';
import { BackupError, messageOf, toBackupError } from '../../errors';

/**
 * Writes bytes, and resolves once the stream has passed them on.
 *
 * @throws BackupError `fileAccess`
 */
export function writeToStream(output: Writable, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    output.write(bytes, (cause) => {
      if (cause) reject(new BackupError('fileAccess', `Could not write the output: ${messageOf(cause)}.`, { cause }));
      else resolve();
    });
  });
}

/** @throws The error of {@link writeToStream}, unless a reader such as `head` has stopped early. */
export function ignoreClosedPipe(error: unknown): undefined {
  const { cause } = toBackupError(error);
  if (!(cause instanceof Error && 'code' in cause && cause.code === 'EPIPE')) throw error;
  return undefined;
}
