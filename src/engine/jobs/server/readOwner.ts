import type { Catalog } from '../../catalog/catalog';
import type { Deployment } from '../../catalog/judgement/deployment';
import { describeOtherAccount } from '../../catalog/queries/describeServerChange';
import { isApiImported } from '../../nats/api/importedApi';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { isClusterExtension } from '../../nats/api/apiServer';
import { readUserAccount } from '../../nats/cluster/contextAccount';

/**
 * Reads the account that owns a connection's streams. It is unknown behind a leaf node or an imported API, because the user then
 * belongs to another account than the streams. Never throws.
 */
export async function readOwner(api: JetStreamApi): Promise<Pick<Deployment, 'owner'>> {
  const { connection, server } = api;
  const isDirect = api.isHandledLocally && !isClusterExtension(server, api.clustered);
  if (!isDirect || !api.rules.supportsUserInfo || (await isApiImported(connection))) return {};
  const owner = await readUserAccount(connection);
  return owner === undefined ? {} : { owner };
}

/** Like {@link readOwner}, but sends no request unless a set of the catalog has recorded an owner. */
export async function readComparableOwner(api: JetStreamApi, catalog: Catalog): Promise<Pick<Deployment, 'owner'>> {
  return catalog.regularSets.some(({ verdict }) => verdict?.deployment.owner) ? await readOwner(api) : {};
}

/** Reads the owner only if a backup has recorded one to compare it with, which saves other users a denied request. Never throws. */
export async function compareOwner(
  api: JetStreamApi,
  origin: Deployment | undefined,
): Promise<Pick<Deployment, 'owner'> & { otherAccount?: string }> {
  const live = origin?.owner === undefined ? {} : await readOwner(api);
  const otherAccount = describeOtherAccount(origin, live);
  return { ...live, ...(otherAccount && { otherAccount }) };
}
