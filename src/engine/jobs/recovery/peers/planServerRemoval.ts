import { restorableBackupOf } from '../../../catalog/queries/recoveryBackups';
import { quoteInSentence } from '../../../util/text/shellCommand';
import { BackupError, isBackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import type { ServerRemovalPlan, StreamAtStake } from '../../../results/peerResults';
import type { RecoveryReport, StreamRecovery } from '../../../results/recoveryResults';
import { optionName } from '../../../util/userTerms';
import { withoutEvents, type OperationContext } from '../../run/operationContext';
import { assessRecovery } from '../risks/assessRecovery';
import { listLostConsumers } from '../risks/lostConsumers';
import { isOffline, quorumOf } from '../risks/peerStates';
import { planCliRemoval } from '../risks/planCliRemoval';
import type { RecoveryRequest } from '../risks/recoveryRequest';
import { findServerName } from '../risks/serverStatusTracker';
import { readServerAccounts, type ServerAccounts } from './readServerAccounts';

type AccountRequest = Omit<RecoveryRequest, 'systemSettings'>;

export interface ServerRemovalRequest extends AccountRequest {
  systemSettings: ConnectionSettings;
  /** Contexts of other accounts on the same servers, whose streams are checked too. */
  others?: readonly AccountRequest[];
  /** Name or peer ID of the server. */
  peer: string;
  /** Whether the server may be removed even if it is online. Default: false. */
  force?: boolean;
  /** An earlier plan that the user confirmed. Planning fails if the consequences have changed since. */
  confirmed?: ServerRemovalPlan;
}

/**
 * Plans the removal of a server from its cluster, across all accounts. Changes nothing.
 *
 * @throws BackupError `invalidOption` if the contexts do not all reach the same servers; `changedMeanwhile` if the plan
 *   differs from the confirmed one; or any error that {@link buildRemovalPlan} throws.
 */
export async function planServerRemoval(
  request: ServerRemovalRequest,
  ctx: OperationContext,
): Promise<ServerRemovalPlan> {
  const { signal } = ctx;
  const { systemSettings, others = [], peer, force = false, confirmed } = request;
  const cluster = await readServerAccounts(request, signal);
  const assess = async (each: AccountRequest, { account }: ServerAccounts): Promise<RecoveryReport> => {
    const report = await assessRecovery({ ...each, systemSettings }, withoutEvents(ctx));
    // The recovery assessment may have guessed the account from stream names. A guess must not suppress the warning
    // about an unchecked account.
    delete report.account;
    return account === undefined ? report : { ...report, account };
  };
  const [report, ...otherReports] = await Promise.all([
    assess(request, cluster),
    ...others.map(async (other) => assess(other, await verifySameCluster(request, cluster, other, signal))),
  ]);
  const plan = buildRemovalPlan(report, otherReports, { peer, force, ...cluster });
  if (confirmed !== undefined) assertMatchesConfirmedPlan(confirmed, plan);
  return plan;
}

/**
 * Returns the accounts seen through another context, after verifying that it reaches the same cluster. An account of
 * the same name on a different cluster would otherwise hide the account that is at risk.
 */
async function verifySameCluster(
  request: ServerRemovalRequest,
  { serverIds }: ServerAccounts,
  { settings }: AccountRequest,
  signal: AbortSignal,
): Promise<ServerAccounts> {
  const found = await readServerAccounts({ settings, systemSettings: request.systemSettings }, signal).catch(
    (error: unknown) => {
      if (!isBackupError(error) || error.option !== 'systemContext') throw error;
    },
  );
  if (found?.serverIds.some((id) => serverIds.includes(id))) return found;
  const text = `Cannot check the streams of context "${settings.context}": its server IDs do not match those of context "${request.settings.context}". Choose only contexts of the same cluster.`;
  throw new BackupError('invalidOption', text, { option: 'contexts' });
}

function assertMatchesConfirmedPlan(confirmed: ServerRemovalPlan, current: ServerRemovalPlan): void {
  const serializeRisks = ({ atStake, notSeen }: ServerRemovalPlan) =>
    JSON.stringify([atStake.map(({ context, name, loses }) => [context, name, loses]), notSeen]);
  const isSameCluster = current.serverIds.some((id) => confirmed.serverIds.includes(id));
  if (isSameCluster && serializeRisks(confirmed) === serializeRisks(current)) return;
  const change = isSameCluster ? 'the streams or accounts at risk have changed' : 'the server IDs have changed';
  const text = `${current.peer} was not removed because ${change} since you confirmed. Start the removal again to review the new plan.`;
  throw new BackupError('changedMeanwhile', text);
}

interface ServerRemoval {
  /** Name or peer ID of the server. */
  peer: string;
  /** Whether the server may be removed even if it is online. Default: false. */
  force?: boolean;
  /**
   * All accounts that have JetStream on the cluster, in the same format as the `account` field of a recovery report.
   */
  accounts: readonly string[];
  /** Whether `accounts` may be incomplete. Default: false. */
  mayOmitAccounts?: boolean;
  serverIds: readonly string[];
}

const omittedAccountsWarning =
  'In operator mode, the other servers may not know about an account that used only this server. Its streams would lose all their messages.';

/**
 * Determines which streams lose data and which recover if a server is removed from the meta group. Sends no requests.
 *
 * @param report Recovery assessment of the main context, created with a system context.
 * @param others Assessments of other contexts on the same servers.
 * @throws BackupError `invalidOption` if the server is not in the group; `notSupported` if it must not be removed.
 */
export function buildRemovalPlan(
  report: RecoveryReport,
  others: readonly RecoveryReport[],
  { peer: requested, force = false, accounts, mayOmitAccounts = false, serverIds }: ServerRemoval,
): ServerRemovalPlan {
  const peer = findServerName(report, requested);
  const { size, peers } = requireMetaGroup(report, peer);
  const removed = peers.find(({ server }) => server === peer);
  if (removed === undefined) {
    const names = peers.map(({ server }) => server).join(', ');
    throw new BackupError('invalidOption', `The cluster has no server named ${peer}. Its servers are: ${names}.`, {
      option: 'peer',
    });
  }
  const online = !isOffline(removed);
  if (online && !force) {
    const text = `${peer} is online, and would lose all its data if it were removed. Stop it first, or use the option ${optionName('force')}.`;
    throw new BackupError('notSupported', text, { option: 'force' });
  }
  const onlineCount = peers.filter((each) => !isOffline(each)).length;
  const remainingOnlineCount = onlineCount - (online ? 1 : 0);
  const needed = quorumOf(size - 1);
  // Removing an offline server does not reduce the number of online servers, so it needs no quorum check, even in a
  // rescued group.
  if (online && remainingOnlineCount < needed) {
    const text = `Cannot remove ${peer}: only ${remainingOnlineCount} of the remaining ${size - 1} servers would be online, but a quorum requires ${needed}.`;
    throw new BackupError('notSupported', `${text} Start the other servers first, or remove an offline server.`);
  }
  const affectedStreams = report.streams.filter(
    (stream) => stream.peers.length > 1 && stream.peers.some(({ server }) => server === peer),
  );
  const lacksReplacementServer = ({ conditions }: StreamRecovery) => conditions.freeServer.state === 'notMet';
  const lostConsumers = [report, ...others].flatMap((each) =>
    listLostConsumers(each.streams, findServerName(each, peer)).map((consumer) => ({
      ...consumer,
      context: each.context,
    })),
  );
  return {
    peer,
    serverIds: [...serverIds],
    online,
    before: { size, online: onlineCount, needed: quorumOf(size) },
    after: { size: size - 1, online: remainingOnlineCount, needed },
    atStake: findStreamsAtRisk([report, ...others], peer),
    moved: affectedStreams.filter((stream) => !lacksReplacementServer(stream)).map(({ name }) => name),
    shrunk: affectedStreams.filter(lacksReplacementServer).map(({ name }) => name),
    notSeen: describeUncheckedAccounts([report, ...others], accounts),
    ...(lostConsumers.length > 0 && { lostConsumers }),
    ...(mayOmitAccounts && { caveat: omittedAccountsWarning }),
  };
}

/**
 * Returns the size and peers of the meta group.
 *
 * @throws BackupError `notSupported` if no server can be removed; `invalidOption` without a system account.
 */
function requireMetaGroup(report: RecoveryReport, peer: string) {
  const { quorumOfMeta: meta, clustered, notKnown, serverVersion } = report;
  const createRejection = (text: string) => new BackupError('notSupported', `Cannot remove a server: ${text}`);
  if (!clustered || meta === undefined) throw createRejection('the context is connected to a standalone server.');
  const { size, peers, others = [], held } = meta;
  if (size === undefined || peers === undefined) {
    const text = `Only a user of the system account can remove a server from a cluster. ${notKnown[0] ?? ''}`;
    throw new BackupError('invalidOption', text.trim(), { option: 'systemContext' });
  }
  if (others.length > 0) {
    const { domain } = planCliRemoval(report);
    const cliAdvice =
      domain === undefined
        ? ''
        : ` Alternatively, remove ${peer} with "nats server cluster peer-remove" and its flag --js-domain ${quoteInSentence(domain) ?? '<DOMAIN>'}.`;
    throw createRejection(
      `the system account also reaches ${others.join(', ')}, which could handle the request instead of this cluster. ` +
        `Use a system account that only this cluster has, or stop the other servers.${cliAdvice}`,
    );
  }
  if (!held) {
    const rescueAdvice = serverRules(serverVersion).supportsMetaRescue
      ? ' Alternatively, rescue the meta group first, as described in the runbook.'
      : '';
    throw createRejection(
      `the meta group has lost its quorum. Restart enough of its servers to regain it.${rescueAdvice}`,
    );
  }
  return { size, peers };
}

/**
 * Returns the streams that may lose messages if `peer` is removed. Lists each stream once, with its newest backup, even
 * if several contexts belong to its account.
 */
function findStreamsAtRisk(reports: readonly RecoveryReport[], peer: string): StreamAtStake[] {
  const found = new Map<string, StreamAtStake>();
  const backupTime = (stream?: StreamAtStake) => Date.parse(stream?.lastVerifiedBackup?.takenAt ?? '') || 0;
  for (const report of reports) {
    const { context, account, streams } = report;
    const server = findServerName(report, peer);
    for (const stream of streams.flatMap((each) => assessStreamRisk(context, each, server) ?? [])) {
      const key = JSON.stringify([account ?? { context }, stream.name]);
      const first = found.get(key);
      if (first === undefined) found.set(key, stream);
      else if (backupTime(stream) > backupTime(first)) found.set(key, { ...stream, context: first.context });
    }
  }
  return [...found.values()];
}

function assessStreamRisk(context: string, stream: StreamRecovery, peer: string): StreamAtStake | undefined {
  const { name, peers, needsNewerServer } = stream;
  const backup = restorableBackupOf(stream.lastVerifiedBackup);
  const buildRisk = (loses: StreamAtStake['loses']) => ({
    context,
    name,
    loses,
    ...(backup === undefined ? {} : { lastVerifiedBackup: backup }),
  });
  if (peers.length === 0) return needsNewerServer === undefined ? buildRisk('notKnown') : undefined;
  if (peers.every(({ server }) => server !== peer)) return undefined;
  if (peers.length === 1) return buildRisk('everything');
  const remainingOnlineCount = peers.filter((each) => each.server !== peer && !isOffline(each)).length;
  if (remainingOnlineCount === 0) return buildRisk('notKnown');
  return remainingOnlineCount < quorumOf(peers.length) ? buildRisk('newest') : undefined;
}

/** Returns warnings about the accounts that none of the contexts is known to belong to. */
function describeUncheckedAccounts(reports: readonly RecoveryReport[], accounts: readonly string[]): string[] {
  const unchecked = accounts.filter((name) => reports.every(({ account }) => account !== name));
  if (unchecked.length === 0) return [];
  const accountList = `${unchecked.length === 1 ? 'account' : 'accounts'} ${unchecked.join(', ')}`;
  const unidentified = new Set(reports.flatMap(({ context, account }) => (account === undefined ? [context] : [])));
  return [
    `The streams of ${accountList} cannot be seen from the chosen contexts. Any that exist only on this server will lose all their messages.`,
    ...[...unidentified].map((context) => `The account of context "${context}" could not be determined.`),
  ];
}
