import { BackupError, messageOf } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { isApiImported } from '../../../nats/api/importedApi';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { findClientAccount, findReachableServers, readUserAccount } from '../../../nats/cluster/contextAccount';
import { readAccounts, readServers } from '../../../nats/cluster/readServerReports';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { connectServer } from '../../../nats/connection/connect';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import { throwIfAborted } from '../../../util/async/abort';
import { joinNames } from '../../../util/text/format';
import { groupByMetaGroup } from './metaGroup';

/** Server reports received through a system context. The report lists are empty if that context cannot be used. */
export interface SystemAccount extends SystemPairing {
  /** Queries the servers that hold the context's streams again. */
  rereadReports: () => Promise<ServerReport[]>;
  notKnown: string[];
  close: () => Promise<void>;
}

/**
 * Queries all servers through the system context. If the query fails, or if the system context reaches different
 * servers than `api`, the result has no reports and `notKnown` contains the reason.
 *
 * @throws BackupError `cancelled`
 */
export async function querySystemAccount(
  api: JetStreamApi,
  settings: ConnectionSettings | undefined,
  signal: AbortSignal,
): Promise<SystemAccount> {
  if (settings === undefined) return createUnavailableSystemAccount('No system account context was specified.');
  let connection: ServerConnection | undefined;
  try {
    const openConnection = await connectServer(settings, { purpose: 'shared', signal });
    connection = openConnection;
    const pairing = await verifyPairing(api, openConnection, { streams: true });
    const { own, account } = pairing;
    const rereadReports = () => readAccounts(openConnection, own, { streams: true, account });
    return {
      ...pairing,
      rereadReports,
      notKnown: describeOmittedStreams(own, settings),
      close: () => openConnection.close(),
    };
  } catch (error) {
    await connection?.close();
    throwIfAborted(signal, 'The assessment');
    return createUnavailableSystemAccount(messageOf(error));
  }
}

function describeOmittedStreams(own: readonly ServerReport[], { context }: ConnectionSettings): string[] {
  const reasons: Record<NonNullable<ServerReport['streamsOmitted']>, string> = {
    behindLeaf:
      'were not requested, because a large reply can close a leaf node connection. ' +
      `To see them, connect system context "${context}" directly to that cluster.`,
    noReply: 'are unknown, because the request for them timed out.',
  };
  return Object.entries(reasons).flatMap(([cause, reason]) => {
    const names = own.filter(({ streamsOmitted }) => streamsOmitted === cause).map(({ name }) => name);
    return names.length === 0 ? [] : [`The contents of the replicas on ${joinNames(names.sort())} ${reason}`];
  });
}

function createUnavailableSystemAccount(reason: string): SystemAccount {
  return {
    own: [],
    otherGroups: [],
    account: undefined,
    rereadReports: () => Promise.resolve([]),
    notKnown: [
      `${reason} The members of the meta group, the servers without a replica, and the contents of each replica are unknown.`,
    ],
    close: () => Promise.resolve(),
  };
}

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
  const account = (await findClientAccount(system, connection)) ?? (await readUserAccount(connection));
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
  return /^\$JS\.(.+)\.API$/.exec(connection.settings.apiPrefix)?.[1] ?? server.domain ?? '';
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
