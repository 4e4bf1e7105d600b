import type { Catalog } from '../../../catalog/catalog';
import { readCatalog } from '../../../catalog/catalogReader';
import type { Deployment } from '../../../catalog/judgement/deployment';
import { isDataRestorePoint } from '../../../catalog/restorePoint';
import { inParallel } from '../../../util/async/inParallel';
import type { ClusterAccount, ClusterSurvey } from './surveyCluster';

/** The backups that a location has under one name. */
export interface BackedUpAccount {
  context: string;
  catalog: Catalog;
  /** End of the latest such backup, in milliseconds since 1970. */
  finished: number;
  /** The deployment that it read. Undefined for the sets of release 0.2.0 and earlier. */
  deployment: Deployment | undefined;
}

const maxConcurrentCatalogs = 4;

/** Reads the backups of the names that have a regular set with an archive. */
export async function readBackedUpAccounts(
  location: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<BackedUpAccount[]> {
  const accounts = await inParallel(names, maxConcurrentCatalogs, async (context) => {
    const catalog = await readCatalog(location, context, { signal });
    const latest = catalog.regularSets.find(({ points }) => points.some(isDataRestorePoint));
    return latest ? { context, catalog, finished: latest.finished, deployment: latest.verdict?.deployment } : [];
  });
  return accounts.flat();
}

/** Returns whether a backup was taken from the surveyed servers. Other clusters can have accounts of the same name. */
export function isFromCluster({ deployment }: BackedUpAccount, { servers, addresses }: ClusterSurvey): boolean {
  if (deployment === undefined) return false;
  const isNamed = servers.some(({ name, cluster = name }) => cluster === deployment.name);
  return isNamed || deployment.addresses.some((address) => addresses.includes(address));
}

/**
 * Finds the account that a backup is of. A backup that does not record its account is matched by the names and creation times
 * of its streams.
 *
 * @param candidates The accounts in the backup's JetStream domain.
 */
export function matchAccount(
  backup: BackedUpAccount,
  survey: ClusterSurvey,
  candidates: readonly ClusterAccount[] = survey.accounts,
): ClusterAccount | undefined {
  const { catalog, context, deployment } = backup;
  const countShared = ({ streams }: ClusterAccount) =>
    [...streams].filter(([name, replicas]) => {
      const { sample, listedState = sample } = catalog.histories.get(name)?.points.at(-1) ?? {};
      return replicas.some(({ created }) => Date.parse(created) === Date.parse(listedState?.created ?? ''));
    }).length;
  if (deployment?.owner !== undefined) {
    const owner = candidates.find(({ id }) => id === deployment.owner?.id);
    return owner && (isFromCluster(backup, survey) || countShared(owner) > 0) ? owner : undefined;
  }
  // A restored copy in another account can have the creation time of its original.
  const isNamed = ({ id, name }: ClusterAccount) =>
    deployment?.account?.endsWith(` ${id}`) === true || name.toLowerCase() === context.toLowerCase();
  const matches = candidates
    .map((account) => ({ account, shared: countShared(account) }))
    .filter(({ shared }) => shared > 0)
    .sort((a, b) => Number(isNamed(b.account)) - Number(isNamed(a.account)) || b.shared - a.shared);
  return matches[0]?.account;
}
