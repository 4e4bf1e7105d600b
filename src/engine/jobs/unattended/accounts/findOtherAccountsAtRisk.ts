import { formatAccount } from '../../../catalog/judgement/deployment';
import { isDeleted } from '../../../catalog/judgement/streamHistory';
import type { ConnectionSettings, StreamInfo } from '../../../model';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import type { RecoveryReport } from '../../../results/recoveryResults';
import { joinFirstNames } from '../../../util/text/format';
import { planRepair } from '../../repairPlan/planRepair';
import { isFromCluster, matchAccount, readBackedUpAccounts, type BackedUpAccount } from './backedUpAccounts';
import { listBackupNames } from './listBackupNames';
import { surveyCluster, type ClusterAccount } from './surveyCluster';

/** Another account on the assessed servers whose streams are lost, or will be unless a server returns. */
export interface AccountAtRisk {
  /** The account's name and ID. Absent if only its backups are left, and they do not record it. */
  account?: string;
  /** The name of its backups in the location. Absent if it has none. */
  context?: string;
  streams: string[];
}

const maxNames = 3;

/**
 * Finds the other accounts that need a restore. No server reports a stream whose only replica is offline, so only a backup
 * shows that loss.
 *
 * @param report The assessment of one account, with the same system context.
 * @throws BackupError if the location or the servers cannot be read.
 */
export async function findOtherAccountsAtRisk(
  { location, systemSettings }: { location: string; systemSettings: ConnectionSettings },
  report: RecoveryReport,
  signal: AbortSignal,
): Promise<AccountAtRisk[]> {
  if (!report.allServers) return [];
  const hasOfflineServer = report.servers.some(({ online }) => !online);
  const names = (await listBackupNames(location, signal)).filter((name) => name !== report.context);
  if (names.length === 0 && !hasOfflineServer) return [];
  const isAssessed = ({ name }: ServerReport) => report.servers.some((server) => server.name === name);
  const survey = await surveyCluster(systemSettings, (servers) => servers.filter(isAssessed), signal);
  // A stream on a server that has omitted its streams would look lost.
  if (survey.gap !== undefined) return [];
  const withoutBackup = new Set(survey.accounts);
  const found: AccountAtRisk[] = [];
  for (const backup of await readBackedUpAccounts(location, names, signal)) {
    const live = matchAccount(backup, survey);
    const account = live ?? backup.deployment?.owner;
    const isHere = live !== undefined || (isFromCluster(backup, survey) && isInDomain(backup, survey.servers));
    if (!isHere || (account !== undefined && account.id === report.account)) continue;
    if (live) withoutBackup.delete(live);
    const streams = await listLostStreams(backup, live, hasOfflineServer);
    if (hasOfflineServer && live) streams.push(...listStreamsWithoutQuorum(live));
    found.push({
      ...(account && { account: formatAccount(account) }),
      context: backup.context,
      streams: [...new Set(streams)].sort(),
    });
  }
  for (const account of hasOfflineServer ? withoutBackup : [])
    if (account.id !== report.account)
      found.push({ account: formatAccount(account), streams: listStreamsWithoutQuorum(account).sort() });
  return found.filter(({ streams }) => streams.length > 0);
}

function isInDomain({ deployment }: BackedUpAccount, [server]: readonly ServerReport[]): boolean {
  const { apiPrefix, domain = '' } = deployment ?? {};
  return apiPrefix === '$JS.API' ? domain === server?.domain : apiPrefix === `$JS.${server?.domain}.API`;
}

/** Compares an account with its backups, as a repair does. While a server is offline, a missing stream does not count as deleted. */
async function listLostStreams(
  { catalog, deployment }: BackedUpAccount,
  account: ClusterAccount | undefined,
  hasOfflineServer: boolean,
): Promise<string[]> {
  const selectFullest = (replicas: readonly StreamInfo[]) =>
    replicas.reduce((a, b) => (b.state.lastSeq > a.state.lastSeq ? b : a));
  const streams = new Map([...(account?.streams ?? [])].map(([name, replicas]) => [name, selectFullest(replicas)]));
  const plan = deployment ? await planRepair(catalog, { time: Date.now(), deployment, streams, isComplete: true }) : [];
  const missing = [...catalog.histories].filter(
    ([name, history]) => history.latest && !isDeleted(history) && !streams.has(name),
  );
  return [
    ...plan.flatMap(({ name, action, loss }) => (action !== 'none' || loss !== undefined ? name : [])),
    ...(hasOfflineServer ? missing.map(([name]) => name) : []),
  ];
}

function listStreamsWithoutQuorum({ streams }: ClusterAccount): string[] {
  return [...streams].flatMap(([name, replicas]) =>
    replicas.length * 2 <= Number(replicas[0]?.config.num_replicas ?? 1) ? name : [],
  );
}

/** Returns the sentences about an account at risk. */
export function describeAccountAtRisk({ account, context, streams }: AccountAtRisk): string {
  const owner = account === undefined ? 'Another account' : `Account ${account}`;
  const backups = context === undefined ? 'It has no backup here.' : `Its backups have the name ${context}.`;
  return `${owner} may need a restore of ${joinFirstNames(streams, maxNames)}. ${backups} Assess it with its own context.`;
}
