import { BackupError } from '../../../../errors';
import type { StreamConfig } from '../../../../model';
import { formatBytes } from '../../../../util/text/formatBytes';
import { storageTermsOf } from '../../checks/checkQuota';

/** @param bytes The storage that the restore needs on each server. */
export function serverFullError(config: StreamConfig, bytes: number): BackupError {
  const { storageType, setting, code } = storageTermsOf(config);
  const text =
    `Stream ${config.name} needs ${formatBytes(bytes)} of ${storageType} for its restore, but the server has less left after ` +
    `what other streams store or reserve (${code}). Raise the server's ${setting}, or lower max_bytes of a stream.`;
  return new BackupError('serverError', text, { serverCode: code });
}

/** Explains that `cause` concerns the existing stream instead of its replacement. */
export function noRollbackSpaceError(stream: string, cause: BackupError): BackupError {
  const text = `Stream ${stream} cannot be replaced safely, because a rollback to its current contents would not fit.`;
  return new BackupError(cause.code, `${text} ${cause.message}`, cause);
}

export function describeUncheckedSpace(stream: string, reason: string): string {
  return `The server's free storage was not checked. If it is too small, stream ${stream} is deleted and neither restored nor rolled back. ${reason}`;
}
