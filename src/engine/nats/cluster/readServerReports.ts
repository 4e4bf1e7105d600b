import { isBackupError } from '../../errors';
import type { JsonObject, ReplicaInfo } from '../../model';
import { inParallel } from '../../util/async/inParallel';
import { isServerVersionAtLeast } from '../../util/serverVersion';
import { collectReplies } from '../api/collectReplies';
import { listOf, objectOf, textOf } from '../api/replies';
import type { ServerConnection } from '../connection/serverConnection';
import { appendSubjectTokens, parseSubject } from '../connection/subject';
import { isUnresponsiveReplica } from './replicaHealth';
import { toServerReport, type ServerReport } from './serverReports';

const reportSubject = '$SYS.REQ.SERVER.PING.JSZ';
const maxConcurrentServers = 16;
/** Accounts per page. An account without its streams takes about 300 bytes, so a page is far below 1 MB. */
const accountsPerPage = 256;

/** The accounts to read: all of them without their streams, or the streams of one account or of all accounts. */
type AccountSelection = { streams: false } | { streams: true; account: string | undefined };

/**
 * Queries the JetStream state of all servers, without their accounts. The request also reaches leaf nodes, and from
 * 2.11 a reply above `max_payload` closes a leaf node's connection, so it asks for nothing that grows with the data.
 *
 * @param connection A system account connection.
 * @returns One report per responding JetStream server. Empty if the request has no responders.
 * @throws BackupError `permissionDenied`, `connectionLost`
 */
export async function readServers(connection: ServerConnection): Promise<ServerReport[]> {
  const reports: ServerReport[] = [];
  for await (const reply of collectReplies(connection, reportSubject, {}, () => haveAllServersReplied(reports))) {
    const report = toServerReport(reply);
    if (report !== undefined) reports.push(report);
  }
  return await addRoutes(connection, reports);
}

/** Returns whether all servers that a meta leader considers active have replied. */
function haveAllServersReplied(reports: readonly ServerReport[]): boolean {
  const leaderReports = reports.filter(({ name, meta }) => meta?.leader === name);
  if (leaderReports.length === 0) return reports.length > 0 && reports.every(({ meta }) => meta === undefined);
  const names = new Set(reports.map(({ name }) => name));
  const isOnline = (replica: ReplicaInfo) => !replica.offline && !isUnresponsiveReplica(replica);
  return leaderReports.every(({ meta }) => meta?.replicas.every((each) => names.has(each.name) || !isOnline(each)));
}

/** Adds how each server is linked to the connected one, and the gateways of the servers that know no meta leader. */
async function addRoutes(connection: ServerConnection, reports: readonly ServerReport[]): Promise<ServerReport[]> {
  const { serverId, clusterName } = connection.info;
  const domain = reports.find(({ id }) => id === serverId)?.domain;
  const isInConnectedCluster = (report: ServerReport) =>
    report.id === serverId ||
    (report.meta !== undefined && report.cluster === clusterName && report.domain === (domain ?? report.domain));
  if (reports.every(isInConnectedCluster)) return [...reports];
  const connectedClusters = await readGateways(connection, serverId);
  return await inParallel(reports, maxConcurrentServers, async (report) => {
    const isLeaderless = report.meta !== undefined && report.meta.leader === undefined;
    return {
      ...report,
      mayBeBehindLeaf: !isInConnectedCluster(report) && !connectedClusters.includes(report.cluster ?? ''),
      ...(isLeaderless && { gateways: await readGateways(connection, report.id) }),
    };
  });
}

/** Returns the names of the clusters that a server has gateways to. Returns none if the user may not ask. */
async function readGateways(connection: ServerConnection, serverId: string): Promise<string[]> {
  const subject = appendSubjectTokens(parseSubject('$SYS.REQ.SERVER'), serverId, 'STATSZ');
  try {
    for await (const reply of collectReplies(connection, subject, {}, () => false)) {
      return listOf(objectOf(reply['statsz'])['gateways']).map((gateway) => textOf(objectOf(gateway)['name']));
    }
  } catch (error) {
    if (!isBackupError(error) || error.code !== 'permissionDenied') throw error;
  }
  return [];
}

/**
 * Queries each of `servers` again, with its accounts. A server cannot page the streams of an account, so they are not
 * requested from a server that may be behind a leaf node connection.
 *
 * @returns The same servers. `streamsOmitted` marks each one whose report is incomplete.
 * @throws BackupError as {@link readServers}
 */
export async function readAccounts(
  connection: ServerConnection,
  servers: readonly ServerReport[],
  selection: AccountSelection,
): Promise<ServerReport[]> {
  return await inParallel(servers, maxConcurrentServers, async (server): Promise<ServerReport> => {
    if (selection.streams && server.mayBeBehindLeaf) return { ...server, streamsOmitted: 'behindLeaf' };
    const report = await readAccountPages(connection, server, selection);
    if (report === undefined) return { ...server, accounts: [], streamsOmitted: 'noReply' };
    const { gateways, mayBeBehindLeaf = false } = server;
    return { ...report, mayBeBehindLeaf, ...(gateways && { gateways }) };
  });
}

async function readAccountPages(
  connection: ServerConnection,
  server: ServerReport,
  selection: AccountSelection,
): Promise<ServerReport | undefined> {
  const options = selection.streams ? { streams: true, config: true } : { accounts: true };
  if (selection.streams && selection.account !== undefined) {
    // If it does not know the account, 2.9 lists the other accounts instead, up to the limit.
    return await requestReport(connection, server, { ...options, account: selection.account, limit: 1 });
  }
  // 2.9 does not sort the first page, so its pages would overlap.
  const limit = isServerVersionAtLeast(server.version, 10, 0) ? accountsPerPage : server.accountCount + accountsPerPage;
  const accounts = new Map<string, ServerReport['accounts'][number]>();
  for (let offset = 0; ; offset += limit) {
    const page = await requestReport(connection, server, { ...options, offset, limit });
    if (page === undefined) return undefined;
    for (const account of page.accounts) accounts.set(account.id, account);
    if (page.accounts.length < limit) return { ...page, accounts: [...accounts.values()] };
  }
}

/**
 * Requests the report of one server. Filters the request to all servers instead of using the server's own subject, so
 * that a system user needs no further permission.
 */
async function requestReport(
  connection: ServerConnection,
  { id, name, cluster, domain }: ServerReport,
  options: JsonObject,
): Promise<ServerReport | undefined> {
  const filter = { server_name: name, ...(cluster && { cluster }), domain, exact_match: true };
  for await (const reply of collectReplies(connection, reportSubject, { ...options, ...filter }, () => false)) {
    const report = toServerReport(reply);
    if (report?.id === id) return report;
  }
  return undefined;
}
