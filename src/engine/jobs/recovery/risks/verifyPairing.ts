import { BackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { isApiImported } from '../../../nats/api/importedApi';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { findClientAccount, findReachableServers, readUserAccount } from '../../../nats/cluster/contextAccount';
import { readAccounts, readServers } from '../../../nats/cluster/readServerReports';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import { groupByMetaGroup } from './metaGroup';

/** Proof that a system context reaches the servers that hold the streams of a context. */
export interface SystemPairing {
  /** Reports of the servers that hold the context's streams, with their accounts. Never empty. */
  own: ServerReport[];
  /** Reports of the other meta groups and standalone servers that the system context reaches, without accounts. */
  otherGroups: ServerReport[][];
  /** ID of the account that owns the context's streams. Undefined if no server confirms it. */
  account: string | undefined;
}

/** Identity of the JetStream that a context uses. */
interface JetStreamIdentity {
  account: string | undefined;
  isOwnServer: (report: ServerReport) => boolean;
}

/**
 * Verifies by server ids that a context and a system context reach the same servers. Names prove nothing, because two
 * clusters can have the same cluster, server and account names.
 *
 * @param streams Whether to read the streams of the context's account, instead of the names of all accounts.
 * @throws BackupError `invalidOption` if the pairing cannot be verified
 */
export async function verifyPairing(
  api: JetStreamApi,
  system: ServerConnection,
  { streams }: { streams: boolean },
): Promise<SystemPairing> {
  const { account, isOwnServer } = await (api.isHandledLocally ? identifyLocalJetStream : identifyRemoteJetStream)(
    api,
    system,
  );
  const reports = await readServers(system);
  if (reports.length === 0) {
    const text =
      `Context "${system.settings.context}" is not a system account context: no server replies to its requests. ` +
      'Choose a context whose user belongs to the system account.';
    throw new BackupError('invalidOption', text, { option: 'systemContext' });
  }
  const groups = groupByMetaGroup(reports);
  const [own, ...ambiguous] = groups.filter((group) => group.some(isOwnServer));
  if (own === undefined || ambiguous.length > 0) throw unverifiedPairingError(api, system);
  return {
    own: await readAccounts(system, own, { streams, account }),
    otherGroups: groups.filter((group) => group !== own),
    account,
  };
}

async function identifyLocalJetStream(
  { connection }: JetStreamApi,
  system: ServerConnection,
): Promise<JetStreamIdentity> {
  const { serverId, domain = '' } = connection.info;
  const account = (await findClientAccount(system, connection)) ?? (await readUserAccount(connection))?.id;
  return {
    account: await accountUnlessImported(connection, domain, account),
    isOwnServer: ({ id }) => id === serverId,
  };
}

/** Identifies a JetStream that the connected server only forwards to, such as the hub behind a leaf node. */
async function identifyRemoteJetStream(api: JetStreamApi, system: ServerConnection): Promise<JetStreamIdentity> {
  const { connection } = api;
  const domain = await api.accountInfo().then(
    (info) => info.domain ?? '',
    // A cluster without a meta leader does not report account information.
    () => addressedDomainOf(api),
  );
  const reached = await findReachableServers(connection, domain);
  if (reached.length > 0) {
    const account = await accountUnlessImported(connection, domain, reached[0]?.account);
    return { account, isOwnServer: (report) => reached.some(({ id }) => id === report.id) };
  }
  // If the system context reaches the connected server, both contexts are in the same NATS system, where a domain name
  // is unique.
  const isSameSystem = (await findClientAccount(system, connection)) !== undefined;
  return { account: undefined, isOwnServer: (report) => isSameSystem && report.domain === domain };
}

/** Returns the domain in the context's API prefix, or else the domain of the connected server. */
export function addressedDomainOf({ connection, server }: JetStreamApi): string {
  return domainInPrefixOf(connection.settings) ?? server.domain ?? '';
}

export function domainInPrefixOf({ apiPrefix }: ConnectionSettings): string | undefined {
  return /^\$JS\.(.+)\.API$/.exec(apiPrefix)?.[1];
}

/**
 * Returns `account`, or undefined if the JetStream API is imported, because the streams then belong to an account other
 * than the user's.
 */
async function accountUnlessImported(
  connection: ServerConnection,
  domain: string,
  account: string | undefined,
): Promise<string | undefined> {
  const isDomainPrefix = connection.settings.apiPrefix === `$JS.${domain}.API`;
  return !isDomainPrefix && (await isApiImported(connection)) ? undefined : account;
}

function unverifiedPairingError(
  { connection, isHandledLocally: isLocal }: JetStreamApi,
  system: ServerConnection,
): BackupError {
  const { context } = connection.settings;
  const problem = `System context "${system.settings.context}" does not reach the same servers as context "${context}"`;
  const text = isLocal
    ? `${problem}: none of the servers that it reaches has the ID of the server at ${connection.server}. Choose a system context of the same cluster.`
    : `${problem}, or that cannot be verified: the server at ${connection.server} forwards JetStream requests, and the server IDs do not show which servers handle them. Choose a system context of the same cluster, or connect "${context}" directly to that cluster.`;
  return new BackupError('invalidOption', text, { option: 'systemContext' });
}
