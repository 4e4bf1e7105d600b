import { BackupError, isDamageCode } from '../../../errors';
import type { StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isLoginExpired } from '../../../nats/api/serverTexts';

/**
 * Returns whether a failed snapshot is likely to succeed if retried. Servers up to 2.14 abort a snapshot if the stream
 * changes, for example if a consumer is deleted (2.14.9) or a limit removes messages (2.9.10). Timeouts, network and
 * disk errors, and rejections by the server would only recur.
 */
export function isRetryableSnapshotError(error: BackupError): boolean {
  const { code, serverCode } = error;
  // The next connection reads the renewed credentials.
  if (isLoginExpired(error)) return true;
  return isDamageCode(code) || (code === 'serverError' && serverCode === undefined);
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
