import type { JsonObject } from '../../model';
import { isObject } from '../../util/isObject';
import { tryParseJson } from '../../util/json/losslessJson';

/**
 * Returns the expiration time of a user JWT, or undefined if it has none or cannot be parsed. The signature is not
 * verified.
 */
export function expiryOfJwt(jwt: string): Date | undefined {
  const { exp } = parseClaims(jwt);
  return typeof exp === 'number' && exp > 0 ? new Date(exp * 1000) : undefined;
}

/** Returns the public key of the account of a user JWT, or undefined if the JWT cannot be parsed. */
export function accountOfJwt(jwt: string): string | undefined {
  const { iss, nats } = parseClaims(jwt);
  // If the JWT was signed with a signing key, the account is in `issuer_account`.
  const account = (isObject(nats) && nats['issuer_account']) || iss;
  return typeof account === 'string' ? account : undefined;
}

/** Returns the name in a user JWT, or undefined if it has none or cannot be parsed. */
export function userOfJwt(jwt: string): string | undefined {
  const { name } = parseClaims(jwt);
  return typeof name === 'string' && name !== '' ? name : undefined;
}

function parseClaims(jwt: string): JsonObject {
  const claims = tryParseJson(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString('utf8'));
  return isObject(claims) ? claims : {};
}
