import { readCredentialFiles } from '../../contexts/resolveContext';
import type { ConnectionSettings, Credentials } from '../../model';
import { accountOfJwt } from './userJwt';

/**
 * Returns the credentials that the context's files hold now, because short-lived ones can expire during an operation.
 * Returns the given ones if a file is unusable, such as a pipe, or if it would move the operation to another account.
 */
export async function renewCredentials(settings: ConnectionSettings): Promise<Credentials> {
  const { credentials } = settings;
  const renewed = { ...credentials, ...(await readCredentialFiles(settings).catch(() => undefined)) };
  return accountOfJwt(renewed.jwt ?? '') === accountOfJwt(credentials.jwt ?? '') ? renewed : credentials;
}
