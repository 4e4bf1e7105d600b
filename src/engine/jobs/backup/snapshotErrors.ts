import type { BackupError, ErrorCode } from '../../errors';

/** Error codes for an archive that is truncated, damaged or different from what the server announced. */
const badArchiveErrorCodes = new Set<ErrorCode>(['archiveTruncated', 'archiveDamaged', 'archiveMismatch']);

/**
 * Returns whether a failed snapshot is likely to succeed if retried. Servers up to 2.14 abort a snapshot if the stream
 * changes, for example if a consumer is deleted (2.14.9) or a limit removes messages (2.9.10). Timeouts, network and
 * disk errors, and rejections by the server would only recur.
 */
export function isRetryableSnapshotError({ code, serverCode }: BackupError): boolean {
  return badArchiveErrorCodes.has(code) || (code === 'serverError' && serverCode === undefined);
}

/**
 * Returns whether a snapshot failed because a consumer did not respond. From 2.15 on, a clustered server aborts the
 * entire snapshot in that case, with an error that has no code.
 */
export function isConsumerUnreachable({ message }: BackupError): boolean {
  return message.includes('failed to get consumer state');
}
