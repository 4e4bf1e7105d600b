import { ErrorCode as NatsCode, NatsError } from 'nats/lib/nats-base-client/core';
import { BackupError, isBackupError, messageOf, reasonOf } from '../../errors';
import { UnansweredRequestError } from './serverRequest';

/**
 * Converts the failure of a request, publish or subscription into a BackupError.
 *
 * @param operationLabel Description of the operation, which starts the message, such as `Listing streams of context "prod"`.
 * @param connectionLostError The reason why the connection closed, if it has. The client reports requests as timed out in that case.
 */
export function toNatsError(error: unknown, operationLabel: string, connectionLostError?: BackupError): BackupError {
  if (isBackupError(error)) return error;
  if (connectionLostError !== undefined) {
    // `operationLabel` already names the context.
    const reason = reasonOf(connectionLostError);
    const { code, serverText } = connectionLostError;
    return new BackupError(code, `${operationLabel}: ${reason}`, { cause: error, ...(serverText && { serverText }) });
  }
  if (error instanceof UnansweredRequestError) {
    return new BackupError(
      'timeout',
      `${operationLabel}: the server did not reply, but another client that subscribes to "${error.subject}" did. ` +
        "Check that JetStream is available, and check the context's domain or API prefix.",
      { cause: error },
    );
  }
  switch (error instanceof NatsError ? error.code : undefined) {
    case NatsCode.NoResponders:
      return new BackupError(
        'jetStreamNotEnabled',
        `${operationLabel}: no server responds to JetStream requests. Enable JetStream on the server and for this account, ` +
          "and check the context's domain or API prefix.",
        { cause: error },
      );
    case NatsCode.Timeout:
      return new BackupError(
        'timeout',
        `${operationLabel}: the request timed out. Check the server and the network, then try again.`,
        {
          cause: error,
        },
      );
    case NatsCode.PermissionsViolation:
      return permissionDeniedError(error, operationLabel);
    case NatsCode.ConnectionClosed:
    case NatsCode.ConnectionDraining:
    case NatsCode.Disconnect:
      return new BackupError('connectionLost', `${operationLabel}: the connection was lost. Connect again.`, {
        cause: error,
      });
    case NatsCode.BadHeader:
      return new BackupError('invalidOption', `${operationLabel}: ${messageOf(error)}. Nothing was sent.`, {
        cause: error,
      });
    case NatsCode.MaxPayloadExceeded:
      return new BackupError(
        'limitExceeded',
        `${operationLabel}: the message exceeds the server's maximum payload size.`,
        {
          cause: error,
        },
      );
    case undefined:
      return new BackupError('internal', `${operationLabel}: ${messageOf(error)}`, { cause: error });
    default:
      return new BackupError('serverError', `${operationLabel}: ${messageOf(error)}`, { cause: error });
  }
}

function permissionDeniedError(error: unknown, operationLabel: string): BackupError {
  const { operation, subject } = (error instanceof NatsError && error.permissionContext) || {};
  const cause =
    subject === undefined
      ? messageOf(error)
      : `no permission to ${operation === 'subscription' ? 'subscribe' : 'publish'} to "${subject}"`;
  const advice =
    operation === 'subscription'
      ? 'Allow the user to subscribe to this subject, or set "inbox_prefix" in the context to a permitted prefix.'
      : 'Ask for this permission, or use a context that has it.';
  return new BackupError('permissionDenied', `${operationLabel}: ${cause}. ${advice}`, { cause: error });
}
