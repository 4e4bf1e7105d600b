import type { AccountIdentity, JsonValue } from '../../model';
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
  /** The account that the credentials name, if any. Under an auth callout, it is the sentinel's and not that of the streams. */
  account?: string;
  /** The account of the streams, if the server has reported it. Older sets lack it. */
  owner?: AccountIdentity;
};

/** Compares two accounts. A `rebuilt` one has a new key and the same name, as after the loss of the operator's keys. */
export function compareAccounts(a: AccountIdentity, b: AccountIdentity): 'same' | 'rebuilt' | 'other' {
  if (a.id === b.id) return 'same';
  return (a.name ?? a.id) === (b.name ?? b.id) ? 'rebuilt' : 'other';
}

/** Returns whether the streams of two operations are known to be in different accounts. */
export function hasOtherOwner(a: Pick<Deployment, 'owner'> = {}, b: Pick<Deployment, 'owner'> = {}): boolean {
  return a.owner !== undefined && b.owner !== undefined && compareAccounts(a.owner, b.owner) === 'other';
}

/** Formats an account as `billing`, or in operator mode as `billing (ADX…)` with its whole key. */
export function formatAccount({ id, name = id }: AccountIdentity): string {
  return name === id ? id : `${name} (${id})`;
}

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
  const { addresses, apiPrefix, domain, name, serverId, account, owner } = objectOf(value);
  const { id: ownerId, name: ownerName } = objectOf(owner);
  return {
    addresses: listOf(addresses).map(textOf),
    apiPrefix: textOf(apiPrefix),
    ...(typeof domain === 'string' && { domain }),
    name: textOf(name),
    serverId: textOf(serverId),
    ...(typeof account === 'string' && { account }),
    ...(typeof ownerId === 'string' && {
      owner: { id: ownerId, ...(typeof ownerName === 'string' && { name: ownerName }) },
    }),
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
  return isSameApi(a, b) && (a.account ?? b.account) === (b.account ?? a.account) && !hasOtherOwner(a, b);
}

function isSameApi(a: Deployment, b: Deployment): boolean {
  const local = ['$JS.API', `$JS.${a.domain ?? b.domain ?? ''}.API`];
  return a.apiPrefix === b.apiPrefix || (local.includes(a.apiPrefix) && local.includes(b.apiPrefix));
}
