/** The limits of an account or a server on clients. A server reports that one is reached, but never its value. */
import { ContextError, type BackupError, type PlainError } from '../../errors';

/** A snapshot or an upload subscribes to its reply and to its data or acknowledgments. */
export const subscriptionsPerTransfer = 2;
/** Subscriptions for one transfer and for the replies to requests. */
export const minSubscriptions = subscriptionsPerTransfer + 1;

/** The wait for a free connection. A server, and even more a cluster, counts a closed connection for a moment longer. */
export const freeConnectionWait = { timeoutMs: 3000, delayMs: 200 };

export const connectionLimitAdvice =
  'A backup or restore needs 2 free connections. Close other clients, or raise max_connections of the account or the server.';

type ServerError = Pick<PlainError, 'serverText'>;

export function isConnectionLimit({ serverText = '' }: ServerError): boolean {
  return /maximum (account active )?connections exceeded/i.test(serverText);
}

export function isSubscriptionLimit({ serverText = '' }: ServerError): boolean {
  return /maximum subscriptions exceeded/i.test(serverText);
}

export function subscriptionLimitError(context: string, needed = minSubscriptions): BackupError {
  const serverText = 'maximum subscriptions exceeded';
  const reason =
    `the server reported "${serverText}". This operation needs ${needed} subscriptions for each connection. ` +
    'Raise max_subscriptions of the user, the account or the server.';
  return new ContextError('limitExceeded', context, reason, { serverText });
}
