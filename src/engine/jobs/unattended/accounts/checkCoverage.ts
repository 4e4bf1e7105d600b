import { formatAccount } from '../../../catalog/judgement/deployment';
import { messageOf } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { throwIfAborted } from '../../../util/async/abort';
import { isStreamSelected, matchesPattern, type StreamSelection } from '../../../util/streamSelection';
import { quoteInSentence } from '../../../util/text/shellCommand';
import { countOf, joinFirstNames, joinNames } from '../../../util/text/format';
import type { RunReport } from '../../run/assessment';
import type { Coverage, UnprotectedAccount } from '../status/backupStatus';
import { matchAccount, readBackedUpAccounts, type BackedUpAccount } from './backedUpAccounts';
import { listBackupNames } from './listBackupNames';
import { surveyCluster, type ClusterAccount } from './surveyCluster';

export interface CoverageRequest extends StreamSelection {
  location: string;
  /** The names whose backups the caller checks. They determine the JetStream domains. */
  checked: readonly string[];
  /** Age after which the backups under any other name no longer protect their account. Default: none. */
  maxAgeMs: number | undefined;
  /** Names, IDs and patterns of the accounts that need no backup. */
  excludedAccounts: readonly string[];
  /** Returns the settings of the system context. If it throws, the accounts are unknown. */
  resolveSettings: () => Promise<ConnectionSettings>;
}

const maxNames = 10;

/**
 * Finds the accounts of a cluster that have streams, but no backup in a location.
 *
 * @throws BackupError `cancelled`
 */
export async function checkCoverage(request: CoverageRequest, signal: AbortSignal): Promise<Coverage> {
  try {
    return await findUnprotectedAccounts(request, signal);
  } catch (error) {
    throwIfAborted(signal, 'The check');
    return { unprotected: [], problem: messageOf(error) };
  }
}

async function findUnprotectedAccounts(request: CoverageRequest, signal: AbortSignal): Promise<Coverage> {
  const { location, checked, maxAgeMs = Infinity, excludedAccounts } = request;
  const settings = await request.resolveSettings();
  const backups = await readBackedUpAccounts(location, await listBackupNames(location, signal), signal);
  const isChecked = ({ context }: BackedUpAccount) => checked.includes(context);
  const listDomains = (servers: readonly ServerReport[], connected: string) => {
    const domains = backups.filter(isChecked).map((backup) => findDomain(backup, servers, connected));
    return new Set(domains.length === 0 ? [connected] : domains);
  };
  const select = (servers: readonly ServerReport[], connected: string) => {
    const domains = listDomains(servers, connected);
    return servers.filter(({ domain }) => domains.has(domain));
  };
  const survey = await surveyCluster(settings, select, signal);
  const { servers, connectedDomain, accounts } = survey;
  const latestBackups = new Map<ClusterAccount | undefined, BackedUpAccount>();
  const rankOf = (backup: BackedUpAccount) => (isChecked(backup) ? Number.MAX_SAFE_INTEGER : backup.finished);
  for (const backup of backups.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const domain = findDomain(backup, servers, connectedDomain);
    latestBackups.set(
      matchAccount(
        backup,
        survey,
        accounts.filter((each) => each.domain === domain),
      ),
      backup,
    );
  }
  const unprotected = accounts.flatMap((account): UnprotectedAccount[] => {
    const { id, name, domain } = account;
    const streams = [...account.streams.keys()].filter((stream) => isStreamSelected(stream, request)).length;
    const isExcluded = excludedAccounts.some((pattern) => matchesPattern(id, pattern) || matchesPattern(name, pattern));
    const backup = latestBackups.get(account);
    const isProtected = backup !== undefined && (isChecked(backup) || Date.now() - backup.finished <= maxAgeMs);
    if (streams === 0 || isExcluded || isProtected) return [];
    const lastBackup = backup && { context: backup.context, finished: new Date(backup.finished).toISOString() };
    return [{ id, name, ...(domain !== '' && { domain }), streams, ...(lastBackup && { lastBackup }) }];
  });
  const silent = [...listDomains(servers, connectedDomain)].filter(
    (domain) => !servers.some((each) => each.domain === domain),
  );
  const problem = silent.length > 0 ? describeSilentDomains(silent) : (survey.gap ?? describeSilentPeers(servers));
  return { unprotected: unprotected.sort((a, b) => a.name.localeCompare(b.name)), ...(problem && { problem }) };
}

/** Returns the domain of a backup. One that was taken through a leaf node without JetStream does not record it. */
function findDomain({ deployment }: BackedUpAccount, servers: readonly ServerReport[], connected: string): string {
  const domain = /^\$JS\.(.+)\.API$/.exec(deployment?.apiPrefix ?? '')?.[1] ?? deployment?.domain ?? '';
  return domain !== '' || servers.some((server) => server.domain === '') ? domain : connected;
}

/** An account may have streams only on a server that is down. */
function describeSilentPeers(servers: readonly ServerReport[]): string | undefined {
  const silent = [...Map.groupBy(servers, ({ domain }) => domain).values()].reduce(
    (sum, group) => sum + Math.max(...group.map(({ meta }) => (meta?.size ?? 0) - group.length), 0),
    0,
  );
  return silent === 0 ? undefined : `The cluster has ${countOf(silent, 'server')} that did not respond.`;
}

function describeSilentDomains(domains: readonly string[]): string {
  const named = domains.filter((domain) => domain !== '');
  return `No JetStream server ${named.length === 0 ? 'without a domain' : `of the domain ${joinNames(named)}`} responds.`;
}

/** Adds the accounts without a backup to the report of a status check. A more urgent status is kept. */
export function addCoverage<Report extends RunReport<unknown>>(
  report: Report,
  { unprotected, problem }: Coverage,
): Report {
  const details = [
    ...unprotected.map(describeUnprotected),
    ...(problem === undefined ? [] : [`Could not check whether every account has a backup. ${problem}`]),
  ];
  const names = joinFirstNames(
    unprotected.map(({ name }) => name),
    maxNames,
  );
  const [status, conclusion] =
    unprotected.length > 0
      ? (['overdue', `No backup protects ${unprotected.length === 1 ? 'account' : 'the accounts'} ${names}.`] as const)
      : problem === undefined
        ? (['ok', 'Every account with streams has a backup.'] as const)
        : (['incomplete', "The cluster's accounts are unknown."] as const);
  const isKept = status === 'ok' || (report.status !== 'ok' && report.status !== 'incomplete');
  return {
    ...report,
    status: isKept ? report.status : status,
    details: [...report.details, ...details],
    // A summary can end with a path.
    summary: `${conclusion} ${report.summary}`,
  };
}

function describeUnprotected(account: UnprotectedAccount): string {
  const { name, domain, streams, lastBackup } = account;
  const lack = lastBackup
    ? `its last backup, under the name ${lastBackup.context}, is from ${lastBackup.finished}`
    : 'no backup here';
  return (
    `Account ${formatAccount(account)}${domain ? ` in the domain ${domain}` : ''} has ${countOf(streams, 'stream')}, but ${lack}. ` +
    `Add a context for it to the backup job, or pass --exclude-account ${quoteInSentence(name) ?? '<NAME>'}`
  );
}
