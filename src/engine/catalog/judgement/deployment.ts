import type { JsonValue } from '../../model';
import { listOf, objectOf, textOf } from '../../nats/api/replies';
import { isLoopbackAddress } from '../../util/isLoopbackAddress';

/** The server or cluster that a backup read, or that a restore or deletion changed. It contains no secrets. */
export type Deployment = {
  addresses: string[];
  apiPrefix: string;
  /** JetStream domain of the connected server, which the default prefix leads to. Release 0.6.0 does not record it. */
  domain?: string;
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

/** Returns whether two operations reached the same process, or one address of a server whose name changes at every start. */
export function mayBeSameServer(a: Deployment, b: Deployment | undefined): boolean {
  const hasNoName = ({ name, serverId }: Deployment) => name === serverId;
  return b !== undefined && mayBeSameDeployment(a, b) && (a.serverId === b.serverId || [a, b].every(hasNoName));
}

/** Returns whether two operations reached different JetStream domains or imported APIs through one address. */
export function isOtherDomain(a: Deployment, b: Deployment): boolean {
  return mayShareAddress(a, b) && !isSameApi(a, b);
}

export function decodeDeployment(value: JsonValue | undefined): Deployment {
  const { addresses, apiPrefix, domain, name, serverId, account } = objectOf(value);
  return {
    addresses: listOf(addresses).map(textOf),
    apiPrefix: textOf(apiPrefix),
    ...(typeof domain === 'string' && { domain }),
    name: textOf(name),
    serverId: textOf(serverId),
    ...(typeof account === 'string' && { account }),
  };
}

/** Returns whether two operations may have used one address. A port forward listens under every name of the local machine. */
export function mayShareAddress(a: Deployment, b: Deployment): boolean {
  const normalize = (address: string) => (isLoopbackAddress(address) ? address.replace(/^.*:/, ':') : address);
  return a.addresses.some((address) => b.addresses.map(normalize).includes(normalize(address)));
}

function sharesAddress(a: Deployment, b: Deployment): boolean {
  return a.addresses.some((address) => b.addresses.includes(address));
}

function isSameAccount(a: Deployment, b: Deployment): boolean {
  return isSameApi(a, b) && (a.account ?? b.account) === (b.account ?? a.account);
}

function isSameApi(a: Deployment, b: Deployment): boolean {
  const local = ['$JS.API', `$JS.${a.domain ?? b.domain ?? ''}.API`];
  return a.apiPrefix === b.apiPrefix || (local.includes(a.apiPrefix) && local.includes(b.apiPrefix));
}
