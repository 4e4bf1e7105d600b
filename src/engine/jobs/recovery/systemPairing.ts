import { BackupError } from '../../errors';
import { findClientAccount, findReachedServers } from '../../nats/api/contextAccount';
import { isImported } from '../../nats/api/importedApi';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { accountOfUser, type ServerReport } from '../../nats/api/serverReports';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { groupsOf } from './metaGroup';

/** Proof that a system context reaches the servers that hold the streams of a context. */
export interface SystemPairing {
  /** Replies of all servers that the system context reaches, including those of other meta groups. */
  reports: ServerReport[];
  /** Replies of the servers that hold the context's streams. Never empty. */
  own: ServerReport[];
  /** ID of the account that owns the context's streams. Undefined if no server confirms it. */
  account: string | undefined;
}

/** Identity of the JetStream that a context uses. */
interface Identity {
  account: string | undefined;
  isOwnServer: (report: ServerReport) => boolean;
}

/**
 * Verifies by server ids that a context and a system context reach the same servers. Names prove nothing, because two
 * clusters can have the same cluster, server and account names.
 *
 * @param read queries the servers on the system connection, given the id of the context's account if it is known
 * @throws BackupError `invalidOption` if the pairing cannot be verified
 */
export async function verifyPairing(
  api: JetStreamApi,
  system: ServerConnection,
  read: (account: string | undefined) => Promise<ServerReport[]>,
): Promise<SystemPairing> {
  const { account, isOwnServer } = await (api.isHandledLocally ? identifyConnected : identifyRemote)(api, system);
  const reports = await read(account);
  if (reports.length === 0) {
    const text =
      `Context "${system.settings.context}" is not a system account context: no server replies to its requests. ` +
      'Choose a context whose user belongs to the system account.';
    throw new BackupError('invalidOption', text, { option: 'systemContext' });
  }
  const [own, ...more] = groupsOf(reports).filter((group) => group.some(isOwnServer));
  if (own === undefined || more.length > 0) throw unverifiedPairing(api, system);
  return { reports, own, account };
}

async function identifyConnected({ connection }: JetStreamApi, system: ServerConnection): Promise<Identity> {
  const { serverId, domain = '' } = connection.info;
  const account = (await findClientAccount(system, connection)) ?? (await accountOfUser(connection));
  return { account: await unlessImported(connection, domain, account), isOwnServer: ({ id }) => id === serverId };
}

/** Identifies a JetStream that the connected server only forwards to, such as the hub behind a leaf node. */
async function identifyRemote(api: JetStreamApi, system: ServerConnection): Promise<Identity> {
  const { connection } = api;
  const domain = await api.accountInfo().then(
    (info) => info.domain ?? '',
    // A cluster without a meta leader does not report account information.
    () => /^\$JS\.(.+)\.API$/.exec(connection.settings.apiPrefix)?.[1] ?? api.server.domain ?? '',
  );
  const reached = await findReachedServers(connection, domain);
  if (reached.length > 0) {
    const account = await unlessImported(connection, domain, reached[0]?.account);
    return { account, isOwnServer: (report) => reached.some(({ id }) => id === report.id) };
  }
  // If the system context reaches the connected server, both are in one NATS system, in which a domain is unique.
  const isSameSystem = (await findClientAccount(system, connection)) !== undefined;
  return { account: undefined, isOwnServer: (report) => isSameSystem && report.domain === domain };
}

/**
 * Returns `account`, or undefined if the JetStream API is imported, because the streams then belong to an account other
 * than the user's.
 */
async function unlessImported(
  connection: ServerConnection,
  domain: string,
  account: string | undefined,
): Promise<string | undefined> {
  const isDomainPrefix = connection.settings.apiPrefix === `$JS.${domain}.API`;
  return !isDomainPrefix && (await isImported(connection)) ? undefined : account;
}

function unverifiedPairing(
  { connection, isHandledLocally: answersItself }: JetStreamApi,
  system: ServerConnection,
): BackupError {
  const { context } = connection.settings;
  const problem = `System context "${system.settings.context}" does not reach the same servers as context "${context}"`;
  const text = answersItself
    ? `${problem}: no server that replies to it has the id of the server at ${connection.server}. Choose a system context of the same cluster.`
    : `${problem}, or that cannot be verified: the server at ${connection.server} forwards JetStream requests, and the server ids do not identify their destination. Choose a system context of the same cluster, or connect "${context}" directly to that cluster.`;
  return new BackupError('invalidOption', text, { option: 'systemContext' });
}
