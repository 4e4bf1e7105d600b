/**
 * The servers keep counting a lost server's bytes against an account's limit until it leaves the cluster (`rusage` in
 * `jetstream.go`), even if its streams were deleted or moved. Every copy that replaces them counts again.
 */
import { tierNameOf } from '../../../config/verdict/server/accountRules';
import { isBackupError, isCancelled } from '../../../errors';
import type { AccountInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { serverRules } from '../../../nats/api/serverRules';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import type { LimitInReach, RecoveryPicture, SeenStream } from '../../../results/recoveryResults';
import { formatBytes, joinNames } from '../../../util/text/format';
import { findQuota } from '../../restore/checks/checkQuota';
import { isOffline } from './peerStates';

/** Share of a limit above which running publishers can reach it during a recovery. */
const reachShare = 0.9;
/** Share of the advised limit that the account uses after the recovery. */
const advisedShare = 0.75;
/**
 * Shares of a limit below which unexplained bytes are ignored, because the servers report their usage with a delay. More
 * evidence is needed if no server is known to be offline.
 */
const minLostShares = { withOfflineServer: 0.01, otherwise: 0.1 };

export function explainLostBytes({ serverVersion }: RecoveryPicture): string {
  const end = serverRules(serverVersion).removalReleasesUsage
    ? 'it is removed from the cluster'
    : 'each of the other servers has been restarted';
  return `A lost server's bytes count against the limit until ${end}. At the limit, a restore fails and the streams reject publishers.`;
}

/**
 * Returns the storage limits that the account has nearly reached because of a lost server, or will once its copies are replaced.
 * Returns none if the account's information is unavailable.
 *
 * @param reports The servers' reports on this account. Empty without a system account.
 * @throws BackupError `cancelled`
 */
export async function findLimitsInReach(
  api: JetStreamApi,
  streams: readonly SeenStream[],
  { clustered, servers, allServers }: RecoveryPicture,
  reports: readonly ServerReport[],
): Promise<LimitInReach[]> {
  const hasOfflineServer = servers.some(({ online }) => !online) || (!allServers && streams.some(isUnreachable));
  // Without a system account, a lost server is invisible once no stream has a replica on it.
  if (!clustered || (allServers && !hasOfflineServer && api.rules.removalReleasesUsage)) return [];
  const info = await api.accountInfo().catch((error: unknown) => {
    if (!isBackupError(error) || isCancelled(error)) throw error;
  });
  if (info === undefined) return [];
  const account = withHighestUsage(info, reports);
  const minLostShare = hasOfflineServer ? minLostShares.withOfflineServer : minLostShares.otherwise;
  const replicaCounts = account.tiers === undefined ? [1] : [1, 2, 3, 4, 5];
  return (['file', 'memory'] as const).flatMap((storage) =>
    replicaCounts.flatMap((replicas) => checkLimit(api, account, streams, { storage, replicas, minLostShare }) ?? []),
  );
}

/**
 * Returns an account with the highest usage that any server counts. The meta leader reports the account, and lacks a lost server's
 * bytes if it has joined after the loss. A stream's leader rejects publishers by its own count. The servers report no usage by tier.
 */
function withHighestUsage(account: AccountInfo, reports: readonly ServerReport[]): AccountInfo {
  const counts = [account, ...reports.flatMap(({ accounts }) => accounts)];
  return {
    ...account,
    storage: Math.max(...counts.map(({ storage }) => storage)),
    memory: Math.max(...counts.map(({ memory }) => memory)),
  };
}

function checkLimit(
  { rules }: JetStreamApi,
  account: AccountInfo,
  streams: readonly SeenStream[],
  { storage, replicas, minLostShare }: Pick<LimitInReach, 'storage'> & { replicas: number; minLostShare: number },
): LimitInReach | undefined {
  const config = { name: '', storage, num_replicas: replicas };
  const quota = findQuota(config, { account, rules, plannedBytes: { file: 0, memory: 0 } });
  if (quota === undefined || quota.limit <= 0) return undefined;
  const { limit, used, tier } = quota;
  const counted = streams.filter((stream) => isCountedIn(stream, { storage, ...(tier && { tier }) }));
  const sumBytes = (isLost: boolean) =>
    counted.reduce(
      (sum, { holds, peers }) => sum + (holds?.bytes ?? 0) * peers.filter((peer) => isOffline(peer) === isLost).length,
      0,
    );
  const lostBytes = used - sumBytes(false);
  // No server reports the size of a stream that does not respond.
  const peak = used + (streams.some(isUnreachable) ? lostBytes : sumBytes(true));
  if (lostBytes < limit * minLostShare || peak < limit * reachShare) return undefined;
  const scale = tier !== undefined && rules.tierLimitsArePerReplica ? replicas : 1;
  const advisedLimit = Math.ceil(peak / advisedShare / scale);
  return { storage, ...(tier && { tier }), limit: limit / scale, advisedLimit, lostBytes };
}

function isUnreachable({ holds, needsNewerServer, leftByRestore }: SeenStream): boolean {
  return holds === undefined && needsNewerServer === undefined && leftByRestore === undefined;
}

function isCountedIn(
  { inMemory, replicas }: SeenStream,
  { storage, tier }: Pick<LimitInReach, 'storage' | 'tier'>,
): boolean {
  return (inMemory ? 'memory' : 'file') === storage && (tier === undefined || tier === tierNameOf(replicas));
}

export function limitLabelOf({ storage, tier }: LimitInReach): string {
  return `${storage === 'file' ? 'file storage' : 'memory'}${tier === undefined ? '' : ` in tier ${tier}`}`;
}

/** Returns the instruction to raise the limits. */
export function describeLimitsInReach(limits: readonly LimitInReach[]): string {
  const changes = limits.map(
    (each) => `for ${limitLabelOf(each)} from ${formatBytes(each.limit)} to ${formatBytes(each.advisedLimit)}`,
  );
  return `Unless the lost server can be restarted, first raise the account's limit ${joinNames(changes)}.`;
}

/** Returns the warning for a new replica of a stream whose account is near its limit, or none. */
export function warnOfLimit(stream: SeenStream, picture: RecoveryPicture): string[] {
  const limits = (picture.limitsInReach ?? []).filter((each) => isCountedIn(stream, each));
  return limits.length === 0 ? [] : [`${describeLimitsInReach(limits)} ${explainLostBytes(picture)}`];
}
