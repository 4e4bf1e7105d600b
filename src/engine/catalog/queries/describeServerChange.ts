import type { Manifest } from '../../backupSet/manifest/manifest';
import { isCommandLine } from '../../util/userTerms';
import {
  compareAccounts,
  decodeDeployment,
  formatAccount,
  isOtherDomain,
  mayBeSameDeployment,
  mayShareAddress,
  type Deployment,
} from '../judgement/deployment';
import type { CatalogSet } from '../restorePoint';

/**
 * Returns the sentences about a loss that a backup found on another server or in another account, if it did.
 *
 * @param before The last set before the loss.
 * @param after The deployment in which the loss was found.
 */
export function describeServerChange(
  before: CatalogSet | undefined,
  after: Deployment | undefined,
): string | undefined {
  const earlier = before?.verdict?.deployment;
  // The mismatch names the domains.
  if (earlier === undefined || after === undefined || isOtherDomain(earlier, after)) return undefined;
  const describeChange = (change: string) =>
    `The backup that found the loss came from ${change}. If that was a mistake, back up the right one again.`;
  if (earlier.owner && after.owner && compareAccounts(earlier.owner, after.owner) === 'other')
    return describeChange(`another account: ${formatAccount(after.owner)} instead of ${formatAccount(earlier.owner)}`);
  if (mayBeSameDeployment(earlier, after)) return undefined;
  return describeChange(`another server or account: ${describe(after)} instead of ${describe(earlier)}`);
}

/** Returns the sentence that names both accounts, if a backup is known to be of another account than the live one. */
export function describeOtherAccount(
  { owner: origin }: Pick<Deployment, 'owner'> = {},
  { owner: live }: Pick<Deployment, 'owner'> = {},
): string | undefined {
  if (origin === undefined || live === undefined || compareAccounts(origin, live) !== 'other') return undefined;
  return `The backup is of account ${formatAccount(origin)}, but the connection uses another account: ${formatAccount(live)}.`;
}

/** Returns a sentence about a set that was not taken from the live deployment, if it was not. */
export function describeForeignSet(set: CatalogSet | undefined, live: Deployment | undefined): string | undefined {
  const origin = set?.verdict?.deployment;
  if (origin === undefined || live === undefined) return undefined;
  if (isOtherDomain(origin, live)) return `The backup came from ${describeDomain(origin)}.`;
  const { owner } = origin;
  if (owner === undefined || live.owner === undefined)
    return mayBeSameDeployment(origin, live)
      ? undefined
      : `The backup came from another server or account: ${describe(origin)}.`;
  switch (compareAccounts(owner, live.owner)) {
    case 'other':
      return describeOtherAccount(origin, live);
    case 'rebuilt':
      return `The backup is of account ${formatAccount(owner)}. The target has that name, but a new ID: ${live.owner.id}.`;
    case 'same':
      return mayShareAddress(origin, live) || origin.serverId === live.serverId
        ? undefined
        : `The backup came from another server: ${origin.addresses.join(', ')}.`;
  }
}

/** Returns the sentences that name both deployments, if a set was taken from one with another configured name. */
export function describeNameChange(set: CatalogSet, live: Deployment | undefined): string | undefined {
  return describeNames(set.verdict?.deployment, live);
}

/**
 * Returns the sentences of {@link describeNameChange} for a restore of a context's own backup. Another context's backup is
 * expected to come from another server.
 */
export function describeOwnNameChange(
  manifest: Pick<Manifest, 'context' | 'verdict'> | undefined,
  context: string,
  live: Deployment | undefined,
): string | undefined {
  const origin = manifest?.context === context ? manifest.verdict?.['deployment'] : undefined;
  return origin === undefined ? undefined : describeNames(decodeDeployment(origin), live);
}

function describeNames(origin: Deployment | undefined, live: Deployment | undefined): string | undefined {
  if (origin === undefined || live === undefined || describeName(origin) === describeName(live)) return undefined;
  return `The backup came from ${describeName(origin)}, but the target is ${describeName(live)}. Check that it is the right one.`;
}

/** Returns the clause that names two domains at one address, followed by the advice. */
export function describeDomainChange(earlier: Deployment, current: Deployment): string {
  const separator = isCommandLine() ? '--name' : 'context';
  return `${describeDomain(current)} instead of ${describeDomain(earlier)}. Back up each one with a separate ${separator}.`;
}

function describeDomain({ apiPrefix, domain }: Deployment): string {
  const name = apiPrefix === '$JS.API' ? domain : /^\$JS\.(.+)\.API$/.exec(apiPrefix)?.[1];
  if (name !== undefined) return `the JetStream domain ${name}`;
  return apiPrefix === '$JS.API' ? 'the default JetStream domain' : `the JetStream API ${apiPrefix}`;
}

/** A server without a configured name is named after its ID, which changes at every start. */
function describeName({ name, serverId }: Deployment): string {
  return name === serverId ? 'an unnamed server' : `the server or cluster ${name}`;
}

function describe({ addresses, account }: Deployment): string {
  return addresses.join(', ') + (account === undefined ? '' : ` (${account})`);
}
