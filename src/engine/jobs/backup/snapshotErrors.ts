import { BackupError, isBackupError, isDamageCode } from '../../errors';
import type { StreamInfo } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

/**
 * Returns whether a failed snapshot is likely to succeed if retried. Servers up to 2.14 abort a snapshot if the stream
 * changes, for example if a consumer is deleted (2.14.9) or a limit removes messages (2.9.10). Timeouts, network and
 * disk errors, and rejections by the server would only recur.
 */
export function isRetryableSnapshotError({ code, serverCode }: BackupError): boolean {
  return isDamageCode(code) || (code === 'serverError' && serverCode === undefined);
}

/**
 * Returns whether a snapshot failed because a consumer did not respond. From 2.15 on, a clustered server aborts the
 * entire snapshot in that case, with an error that has no code.
 */
export function isConsumerUnreachable({ message }: BackupError): boolean {
  return message.includes('failed to get consumer state');
}

/**
 * Returns the consumer whose ack floor has passed a pending message, if that made a V2 snapshot fail its verification.
 * The server saves such a consumer, but cannot restore it.
 */
export function findConsumerPastPending({ message }: BackupError): string | undefined {
  return /pending sequence \d+ in consumers\/(\S+) is out of range/.exec(message)?.[1];
}

/** Returns whether the server rejected a snapshot because another one of the same stream is in progress. */
export function isSnapshotInProgress(error: unknown): boolean {
  return (
    isBackupError(error) &&
    error.serverCode === serverCodes.snapshotFailed &&
    error.message.includes('snapshot in progress')
  );
}

/**
 * Returns whether the server may reject a snapshot of a memory stream. In a cluster this depends on the stream's
 * leader, which may be newer than the connected server.
 */
export function mayRejectSnapshot(api: JetStreamApi, info: StreamInfo): boolean {
  return info.config.storage === 'memory' && !api.rules.supportsMemorySnapshots;
}

/**
 * Returns a `streamNotFound` error if the snapshot stalled or was truncated because the stream was deleted. Otherwise
 * returns the original error.
 */
export async function diagnoseSnapshotError(
  api: JetStreamApi,
  info: StreamInfo,
  error: BackupError,
): Promise<BackupError> {
  if (!isDamageCode(error.code) && error.code !== 'stalled' && error.code !== 'serverError') return error;
  const name = info.config.name;
  const after = await api.findStream(name).catch(() => info);
  if (after?.created === info.created) return error;
  const text = `Stream ${name} was deleted during the backup, so its incomplete snapshot was discarded.`;
  return new BackupError('streamNotFound', text, { cause: error });
}
