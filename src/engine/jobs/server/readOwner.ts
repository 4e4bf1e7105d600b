import type { Manifest } from '../../backupSet/manifest/manifest';
import { decodeDeployment, type Deployment } from '../../catalog/judgement/deployment';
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

/** Returns whether a set is known to be of another account than the connection's streams. Never throws. */
export async function isOtherAccount(api: JetStreamApi, manifest: Manifest | undefined): Promise<boolean> {
  const origin = decodeDeployment(manifest?.verdict?.['deployment']);
  return origin.owner !== undefined && describeOtherAccount(origin, await readOwner(api)) !== undefined;
}
