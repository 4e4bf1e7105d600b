import type { JsonValue } from '../../model';
import { listOf, objectOf, textOf } from '../../nats/api/replies';

/** The server or cluster that a backup read, or that a restore or deletion changed. It contains no secrets. */
export type Deployment = {
  addresses: string[];
  apiPrefix: string;
  /** Name of the cluster or, if there is none, of the server. */
  name: string;
  /** ID of the connected server, which changes at every start. */
  serverId: string;
  /** The account, if the credentials name one. A user name does not identify an account. */
  account?: string;
};

/** Returns whether two operations are known to have reached the same streams. */
export function isSameDeployment(a: Deployment, b: Deployment | undefined): boolean {
  return b !== undefined && sharesAddress(a, b) && a.name === b.name && isSameAccount(a, b);
}

/** Returns whether two operations may have reached the same streams, for example through another address. */
export function mayBeSameDeployment(a: Deployment, b: Deployment | undefined): boolean {
  return b !== undefined && (sharesAddress(a, b) || a.serverId === b.serverId) && isSameAccount(a, b);
}

export function decodeDeployment(value: JsonValue | undefined): Deployment {
  const { addresses, apiPrefix, name, serverId, account } = objectOf(value);
  return {
    addresses: listOf(addresses).map(textOf),
    apiPrefix: textOf(apiPrefix),
    name: textOf(name),
    serverId: textOf(serverId),
    ...(typeof account === 'string' && { account }),
  };
}

function sharesAddress(a: Deployment, b: Deployment): boolean {
  return a.addresses.some((address) => b.addresses.includes(address));
}

function isSameAccount(a: Deployment, b: Deployment): boolean {
  return a.apiPrefix === b.apiPrefix && (a.account ?? b.account) === (b.account ?? a.account);
}
