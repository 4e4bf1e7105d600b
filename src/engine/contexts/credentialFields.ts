import type { ContextFile } from './contextFile';

/** Fields that contain a secret or refer to one. */
export type CredentialField = 'password' | 'token' | 'creds' | 'nkey' | 'user_jwt' | 'user_seed';

/**
 * Returns the fields used to authenticate: the first kind of credentials that is set, in the NATS CLI's order of
 * precedence, plus the token if there is one.
 */
export function selectCredentialFields(file: ContextFile): CredentialField[] {
  const token: CredentialField[] = file.token ? ['token'] : [];
  if (file.user) return [...token, 'password'];
  if (file.creds) return [...token, 'creds'];
  if (file.nkey) return [...token, 'nkey'];
  if (!file.user_jwt) return token;
  return [...token, 'user_jwt', ...(file.user_seed ? ['user_seed' as const] : [])];
}
