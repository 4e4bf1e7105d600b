import { ErrorCode as NatsCode, NatsError } from 'nats/lib/nats-base-client/core';
import { BackupError, isBackupError, messageOf } from '../../errors';

/**
 * Converts the failure of a request, publish or subscription into a BackupError.
 *
 * @param what Description of the operation, which starts the message, such as `Listing streams of context "prod"`.
 * @param lost The reason why the connection closed, if it has. The client reports requests as timed out in that case.
 */
export function toNatsError(error: unknown, what: string, lost?: BackupError): BackupError {
  if (isBackupError(error)) return error;
  if (lost !== undefined) {
    // `what` already names the context.
    const reason = lost.message.replace(/^Context ".*?": /, '');
    return new BackupError(lost.code, `${what}: ${reason}`, { cause: error });
  }
  switch (error instanceof NatsError ? error.code : undefined) {
    case NatsCode.NoResponders:
      return new BackupError(
        'jetStreamNotEnabled',
        `${what}: no server responds to JetStream requests. Enable JetStream on the server and for this account, ` +
          "and check the context's domain or API prefix.",
        { cause: error },
      );
    case NatsCode.Timeout:
      return new BackupError(
        'timeout',
        `${what}: the request timed out. Check the server and the network, then try again.`,
        {
          cause: error,
        },
      );
    case NatsCode.PermissionsViolation:
      return permissionDenied(error, what);
    case NatsCode.ConnectionClosed:
    case NatsCode.ConnectionDraining:
    case NatsCode.Disconnect:
      return new BackupError('connectionLost', `${what}: the connection was lost. Connect again.`, { cause: error });
    case NatsCode.MaxPayloadExceeded:
      return new BackupError('limitExceeded', `${what}: the message exceeds the server's maximum payload size.`, {
        cause: error,
      });
    case undefined:
      return new BackupError('internal', `${what}: ${messageOf(error)}`, { cause: error });
    default:
      return new BackupError('serverError', `${what}: ${messageOf(error)}`, { cause: error });
  }
}

function permissionDenied(error: unknown, what: string): BackupError {
  const { operation, subject } = (error instanceof NatsError && error.permissionContext) || {};
  const cause = subject === undefined ? messageOf(error) : `no permission for ${operation} on "${subject}"`;
  const next =
    operation === 'subscription'
      ? 'Allow the user to subscribe to this subject, or set "inbox_prefix" in the context to a permitted prefix.'
      : 'Ask for this permission, or use a context that has it.';
  return new BackupError('permissionDenied', `${what}: ${cause}. ${next}`, { cause: error });
}
