import type { JsonObject } from '../../model';
import { isObject } from '../../util/isObject';
import { parseJson } from '../../util/json/losslessJson';

/** When a user JWT ends, or undefined if it does not or cannot be read. Its signature is not looked at. */
export function expiryOfJwt(jwt: string): Date | undefined {
  const { exp } = claimsOf(jwt);
  return typeof exp === 'number' && exp > 0 ? new Date(exp * 1000) : undefined;
}

/** The public key of the account that a user JWT is for, or undefined if it cannot be read. */
export function accountOfJwt(jwt: string): string | undefined {
  const { iss, nats } = claimsOf(jwt);
  // An account may sign with other keys than its own, and is named beside them then.
  const account = (isObject(nats) && nats['issuer_account']) || iss;
  return typeof account === 'string' ? account : undefined;
}

function claimsOf(jwt: string): JsonObject {
  try {
    const claims = parseJson(Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString('utf8'));
    return isObject(claims) ? claims : {};
  } catch {
    return {};
  }
}
